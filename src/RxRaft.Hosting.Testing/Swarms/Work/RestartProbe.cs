namespace RxRaft.Testing;

/// <summary>Restarts each service with <c>CanRestart</c> twice in its first owner. Random faults would seldom do that.</summary>
/// <remarks>
/// Only the second instance is checked for what it leaves running. The first may have started a shared client with timers of its own.
/// </remarks>
internal sealed class RestartProbe(Site site)
{
    private const string Rule = "a service with CanRestart can restart";

    private static readonly TimeSpan RunTime = TimeSpan.FromSeconds(2);

    private readonly HashSet<Type> probed = [];
    private readonly HashSet<(VirtualProcess, Type)> begun = [];
    private readonly Dictionary<TrackedWork, (Type Service, TimeSpan At)> stopped = [];

    public async Task RunAsync(VirtualProcess process, Type service, ServiceInstance run, CancellationToken stop)
    {
        // If a fault interrupts the probe, the next process repeats it.
        if (!probed.Contains(service) && begun.Add((process, service))) await ProbeAsync(process, service, run, stop);
        await run(_ => { }, stop);
    }

    public void OnTimerStarted(TrackedWork work)
    {
        if (stopped.TryGetValue(work, out var instance) && site.Cluster.Now > instance.At)
            Fail(instance.Service, $"still works in {work.Process.Name} after it was stopped and disposed: end all that it has started");
    }

    private async Task ProbeAsync(VirtualProcess process, Type service, ServiceInstance run, CancellationToken stop)
    {
        const string Advice = "close nothing that it has injected";
        var first = await RunBrieflyAsync(process, run, stop);
        try
        {
            var second = await RunBrieflyAsync(process, run, stop);
            probed.Add(service);
            if (second.Work is not null) stopped[second.Work] = (service, site.Cluster.Now);
            if (first.WasRunning && second.HasReturnedAtOnce) Fail(service, $"returns at once from its second start: {Advice}");
        }
        catch (InvalidOperationException failure)       // as for an object that is disposed, closed or already started
        {
            Fail(service, $"fails at its second start with {RunTrace.Format(failure)}: {Advice}");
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
                site.Trace.AddDetail($"{process.Name} restarts {instance.Work.Id}, to try CanRestart");
                instance.WasRunning = !execution.IsCompleted;
                end.Cancel();
            });
        }

        void Schedule(TimeSpan delay, Action action) =>
            timers.Add(process.Time.CreateTimer(_ => action(), state: null, delay, Timeout.InfiniteTimeSpan));
    }

    private void Fail(Type service, string problem) =>
        site.Trace.Fail(RuleKind.Safety, Rule, $"{service.Name} {problem}, or remove CanRestart");

    private sealed class Instance
    {
        /// <summary>Null if it has not started.</summary>
        public TrackedWork? Work { get; set; }

        public bool HasReturnedAtOnce { get; set; }

        /// <summary>Whether its <c>ExecuteAsync</c> ran until the stop.</summary>
        public bool WasRunning { get; set; }
    }
}
