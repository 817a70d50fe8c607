using System.Diagnostics.CodeAnalysis;
using System.Reactive.Concurrency;

namespace RxRaft.Hosting;

/// <summary>What the client of a state machine needs from its process, also in virtual time. Thread-safe.</summary>
/// <remarks>Inject it after <c>AddStateMachine</c>.</remarks>
[Experimental("RXRAFT002")]
public sealed class RaftProcess : IDisposable
{
    private readonly IProcessEnvironment environment;
    private readonly Lazy<IScheduler> leaseScheduler, workScheduler;

    internal RaftProcess(IProcessEnvironment environment)
    {
        this.environment = environment;
        leaseScheduler = new(() => environment.CreateLeaseScheduler("RxRaft leases"));
        workScheduler = new(() => environment.CreateLeaseScheduler("RxRaft work"));
    }

    /// <summary>The clock and the timers for leases. It ends with the host.</summary>
    /// <remarks>
    /// A <see cref="RxRaft.LeaseScheduler"/>, whatever scheduler the application has registered. In a simulation it is the virtual time of
    /// this process, but stands still while the cluster is idle. So use it for renewals, and not for timeouts.
    /// </remarks>
    public IScheduler LeaseScheduler => leaseScheduler.Value;

    /// <summary>For timeouts that the application can observe, such as a lock's timeout. It shares the thread of the leases.</summary>
    /// <remarks>In a simulation, it continues while the cluster is idle.</remarks>
    public IScheduler TimeoutScheduler => environment.WithApplicationClock(LeaseScheduler);

    /// <summary>For the replies and timers of workers, and for alarms. Their number grows, and renewals must not wait for them.</summary>
    internal IScheduler WorkScheduler => environment.WithApplicationClock(MonitorScheduler);

    /// <summary>For periodic checks that find nothing new in an idle cluster. It shares the thread of the workers.</summary>
    internal IScheduler MonitorScheduler => workScheduler.Value;

    /// <inheritdoc cref="IProcessEnvironment.Time"/>
    internal TimeProvider Time => environment.Time;

    /// <inheritdoc cref="IProcessEnvironment.ProcessName"/>
    internal string Name => environment.ProcessName;

    internal WorkTracker Work => environment.Work;

    /// <summary>Whether its schedulers continue until the process ends, because they keep a lease.</summary>
    internal bool OutlastsHost { get; set; }

    /// <summary>Returns a new random id. In a simulation, the same seed gives the same ids.</summary>
    public Guid CreateId() => environment.CreateId();

    void IDisposable.Dispose()
    {
        if (OutlastsHost) return;

        if (leaseScheduler.IsValueCreated) (LeaseScheduler as IDisposable)?.Dispose();
        if (workScheduler.IsValueCreated) (MonitorScheduler as IDisposable)?.Dispose();
    }
}
