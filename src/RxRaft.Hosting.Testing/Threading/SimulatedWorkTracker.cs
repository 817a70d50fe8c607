using System.Reactive.Disposables;
using RxRaft.Hosting;

namespace RxRaft.Testing;

/// <summary>Marks the code of each piece of work in one process, and reports that work to the observer of the process.</summary>
internal sealed class SimulatedWorkTracker(VirtualProcess process) : WorkTracker
{
    /// <summary>This leader service is RxRaft's own. Its handlers are tracked instead.</summary>
    private static readonly WorkId Outboxes = WorkId.OfLeader(nameof(OutboxService));

    public List<string> Expected { get; } = [];

    public override void Expect(string name)
    {
        if (name != Outboxes.Name) Expected.Add(name);
    }

    public override Task RunAsync(WorkId? work, Func<Task> run)
    {
        var tracked = new TrackedWork(process, work == Outboxes ? null : work);
        var (outerOrigin, outerContext) = (CodeOrigin.Current, SynchronizationContext.Current);
        CodeOrigin.Current = new CodeOrigin.OfProcess(process) { Work = tracked };
        SynchronizationContext.SetSynchronizationContext(process.GetContext(tracked));
        try
        {
            return tracked.Id is not null && process.Observer is { } observer ? ObserveAsync(observer, tracked, run) : run();
        }
        finally
        {
            CodeOrigin.Current = outerOrigin;
            SynchronizationContext.SetSynchronizationContext(outerContext);
        }
    }

    public override Task RunRestartableAsync(Type service, ServiceInstance run, CancellationToken stop) => process.Observer is { } observer
        ? RunAsync(work: null, () => observer.RunRestartableAsync(process, service, run, stop))
        : base.RunRestartableAsync(service, run, stop);

    public override IDisposable? Hold(WorkId work)
    {
        if (process.Observer is not { } observer) return null;

        var tracked = new TrackedWork(process, work) { IsHeldByProcess = true };
        observer.OnStarted(tracked);
        return Disposable.Create(() => observer.OnEnded(tracked, failure: null));
    }

    private static async Task ObserveAsync(IWorkObserver observer, TrackedWork work, Func<Task> run)
    {
        observer.OnStarted(work);
        try
        {
            // The end is always a wait: a process can die when its work is done, but not yet recorded.
            await run().ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
        catch (Exception failure)
        {
            observer.OnEnded(work, failure);
            throw;
        }
        observer.OnEnded(work, failure: null);
    }
}
