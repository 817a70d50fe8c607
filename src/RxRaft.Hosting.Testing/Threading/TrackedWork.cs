using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>One execution of some work in one process. It flows with its code, as part of its <see cref="CodeOrigin"/>.</summary>
/// <param name="process">The process.</param>
/// <param name="id">Null for code that is not the application's.</param>
internal sealed class TrackedWork(VirtualProcess process, WorkId? id)
{
    /// <summary>All code of the application that RxRaft has not started.</summary>
    public static readonly WorkId HostedServices = new("hosted services");

    public VirtualProcess Process => process;

    public WorkId? Id => id;

    /// <summary>Whether it stands for a lock or the like. Any code of its process may be the holder.</summary>
    public bool IsHeldByProcess { get; init; }

    /// <summary>Ends its waits.</summary>
    public IScheduler Scheduler => field ??= process.CreateScheduler(this);
}

/// <summary>Follows the work of all processes, and may interrupt it at its waits.</summary>
internal interface IWorkObserver
{
    void OnStarted(TrackedWork work);

    /// <param name="failure">Null if it has returned.</param>
    void OnEnded(TrackedWork work, Exception? failure);

    /// <inheritdoc cref="WorkTracker.RunRestartableAsync"/>
    Task RunRestartableAsync(VirtualProcess process, Type service, ServiceInstance run, CancellationToken stop);

    /// <summary>Called when work starts a timer.</summary>
    void OnTimerStarted(TrackedWork work, TimeSpan delay);

    /// <summary>Called between two turns, just before work continues after a wait.</summary>
    /// <returns>Whether it must queue again, because a fault has begun or ended.</returns>
    bool Interrupt(TrackedWork work);

    /// <summary>Decides whether code that could continue lets all other code of this instant go first.</summary>
    bool ShouldYield();
}
