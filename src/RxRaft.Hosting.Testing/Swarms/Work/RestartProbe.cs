namespace RxRaft.Testing;

/// <summary>Restarts each service with <c>OnLeaseLost.Restart</c> twice in its first owner. Random faults would seldom do that.</summary>
/// <remarks>
/// Only the second instance is checked for what it leaves running. The first may have started a shared client with timers of its own.
/// </remarks>
internal sealed class RestartProbe(Site site)
{
    private const string Rule = "a service with OnLeaseLost.Restart can restart", Advice = "close nothing that it has injected";

    private static readonly TimeSpan RunTime = TimeSpan.FromSeconds(2);

    /// <summary>A shared client may still finish what the instance has given to it.</summary>
    private static readonly TimeSpan FlushTime = TimeSpan.FromSeconds(3);

    private readonly HashSet<Type> probed = [];
    private readonly HashSet<(VirtualProcess, Type)> begun = [];
    private readonly Dictionary<(VirtualProcess, Type), string> secondFailures = [];
    private readonly Dictionary<TrackedWork, (Type Service, TimeSpan At)> stopped = [];

    public async Task RunAsync(VirtualProcess process, Type service, ServiceInstance run, CancellationToken stop)
    {
        // If a fault interrupts the probe, the next process repeats it.
        if (!probed.Contains(service) && begun.Add((process, service))) await ProbeAsync(process, service, run, stop);

        secondFailures.Remove((process, service), out var earlier);
        var start = site.Cluster.ProtocolTime;
        try
        {
            await run(_ => { }, stop);
        }
        catch (InvalidOperationException failure) when (failure.Message == earlier && site.Cluster.ProtocolTime - start <= RunTime)
        {
            Fail(service, $"fails from its second start on, with {RunTrace.Format(failure)}: {Advice}");
            throw;
        }
    }

    public void OnTimerStarted(TrackedWork work)
    {
        if (stopped.TryGetValue(work, out var instance) && site.Cluster.ProtocolTime > instance.At + FlushTime)
            Fail(instance.Service, $"still works in {work.Process.Name} after it was stopped and disposed: end all that it has started");
    }

    private async Task ProbeAsync(VirtualProcess process, Type service, ServiceInstance run, CancellationToken stop)
    {
        var first = await RunBrieflyAsync(process, run, stop);
        try
        {
            var second = await RunBrieflyAsync(process, run, stop);
            probed.Add(service);
            if (second.Work is not null) stopped[second.Work] = (service, site.Cluster.ProtocolTime);
            if (first.WasRunning && second.HasReturnedAtOnce) Fail(service, $"returns at once from its second start: {Advice}");
        }
        catch (InvalidOperationException failure)       // as for an object that is disposed, closed or already started
        {
            secondFailures[(process, service)] = failure.Message;       // one such failure may be chance
            throw;
        }
    }

    private async Task<Instance> RunBrieflyAsync(VirtualProcess process, ServiceInstance run, CancellationToken stop)
    {
        var instance = new Instance();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var timers = new List<ITimer>();
        try
        {
            await run(OnStarted, end.Token);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            stop.ThrowIfCancellationRequested();
        }
        finally
        {
            timers.ForEach(timer => timer.Dispose());
        }

        return instance;

        void OnStarted(Task execution)
        {
            instance.Work = process.CurrentWork;
            Schedule(TimeSpan.FromMilliseconds(1), () => instance.HasReturnedAtOnce = execution.IsCompletedSuccessfully);
            Schedule(RunTime, () =>
            {
                site.Trace.AddDetail($"{process.Name} restarts {instance.Work.Id}, to try OnLeaseLost.Restart");
                instance.WasRunning = !execution.IsCompleted;
                end.Cancel();
            });
        }

        void Schedule(TimeSpan delay, Action action) =>
            timers.Add(process.Time.CreateTimer(_ => action(), state: null, delay, Timeout.InfiniteTimeSpan));
    }

    private void Fail(Type service, string problem) =>
        site.Trace.Fail(RuleKind.Safety, Rule, $"{service.Name} {problem}, or choose OnLeaseLost.Exit");

    private sealed class Instance
    {
        /// <summary>Null if it has not started.</summary>
        public TrackedWork? Work { get; set; }

        public bool HasReturnedAtOnce { get; set; }

        /// <summary>Whether its <c>ExecuteAsync</c> ran until the stop.</summary>
        public bool WasRunning { get; set; }
    }
}
