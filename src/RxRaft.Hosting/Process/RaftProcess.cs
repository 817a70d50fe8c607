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
    /// this process.
    /// </remarks>
    public IScheduler LeaseScheduler => leaseScheduler.Value;

    /// <summary>For the replies and timers of workers, and for alarms. Their number grows, and renewals must not wait for them.</summary>
    internal IScheduler WorkScheduler => workScheduler.Value;

    /// <inheritdoc cref="IProcessEnvironment.Time"/>
    internal TimeProvider Time => environment.Time;

    /// <inheritdoc cref="IProcessEnvironment.ProcessName"/>
    internal string Name => environment.ProcessName;

    internal WorkTracker Work => environment.Work;

    /// <summary>Whether its schedulers continue until the process ends, because they keep a lease.</summary>
    internal bool OutlastsHost { get; set; }

    /// <summary>Returns a new random id. In a simulation, the seed repeats it.</summary>
    public Guid CreateId() => environment.CreateId();

    void IDisposable.Dispose()
    {
        if (OutlastsHost) return;

        if (leaseScheduler.IsValueCreated) (LeaseScheduler as IDisposable)?.Dispose();
        if (workScheduler.IsValueCreated) (WorkScheduler as IDisposable)?.Dispose();
    }
}
