using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Reactive.Testing;

namespace RxRaft.DistributedLock;

/// <summary>Three simulated nodes with the real state machine and expiry, and processes with the real provider, in virtual time.</summary>
/// <remarks>While time runs, it checks that the group still has every lock that a process believes it holds.</remarks>
internal sealed class SimulatedLocks : VirtualCluster
{
    public static readonly TimeSpan Expiry = TimeSpan.FromSeconds(10);

    private readonly List<SimulatedProcess> processes = [];

    public SimulatedLocks(ulong seed = 1, IMeterFactory? meterFactory = null) : base(new SingleThreadScheduler())
    {
        Start(Defaults with { Seed = seed }, LockStateMachine.Instance, TableComparer);
        Metrics = new(meterFactory, NullLoggerFactory.Instance);
        MaxWaitSeconds = 1;

        // With the context of xunit, continuations would leave this thread.
        SynchronizationContext.SetSynchronizationContext(null);
        Cluster.Events.OfType<SimulationEvent.Started>().Select(started => started.Node).StartWith(Cluster.RunningNodes).Subscribe(id =>
        {
            var node = Cluster[id].Machines.Get<LockTable>();
            Monitors[id] = new(LockStateMachine.Instance, Scheduler);
            Monitors[id].Start(node);
            node.Client.States.WithIndex().Subscribe(applied => Latest = applied.Index > Latest.Index ? applied : Latest, _ => { });
        });
        Scheduler.SchedulePeriodic(TimeSpan.FromMilliseconds(1), CheckHeldLocks);
        AwaitLeader();
    }

    public static IEqualityComparer<LockTable> TableComparer { get; } = EqualityComparer<LockTable>.Create(
        (one, other) => one!.Leases.LastToken == other!.Leases.LastToken && one.Requests.Values.SequenceEqual(other.Requests.Values)
            && one.Leases.Claims.SequenceEqual(other.Leases.Claims) && one.Leases.Entries.Keys.SequenceEqual(other.Leases.Entries.Keys)
            && one.Leases.Entries.Values.Zip(other.Leases.Entries.Values, AreEqual).All(isEqual => isEqual),
        table => table.Requests.Values.Aggregate(table.Leases.LastToken.GetHashCode(), HashCode.Combine));

    public Dictionary<NodeId, LeaseMonitor<LockTable>> Monitors { get; } = [];

    public LockMetrics Metrics { get; }

    /// <summary>The newest state that any node has applied.</summary>
    public (LogIndex Index, LockTable State) Latest { get; private set; } = (LogIndex.Zero, LockTable.Empty);

    public static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    /// <param name="clockRate">Nodes have rates from 0.98 to 1.02, so 0.97 is the slowest within the bound.</param>
    public SimulatedProcess AddProcess(double clockRate = 1)
    {
        processes.Add(new(this, new(processes.Count, 0, 0, new byte[8]), new(new DriftingScheduler(Scheduler, clockRate))));
        return processes[^1];
    }

    public override void Dispose()
    {
        base.Dispose();
        Assert.Null(((SingleThreadScheduler)Scheduler).CallFromOtherThread);
    }

    private void CheckHeldLocks()
    {
        foreach (var handle in processes.SelectMany(process => process.GetValidHandles()))
        {
            if (!Latest.State.Requests.Values.Any(request => request.Token == handle.FencingToken))
                Assert.Fail($"At {Cluster.Now}, the group has freed the lock with token {handle.FencingToken}, seed {Cluster.Seed}");
        }
    }

    private static bool AreEqual(LeaseEntry one, LeaseEntry other) =>
        one.Claims.SequenceEqual(other.Claims) && one with { Claims = other.Claims } == other;

    /// <summary>Code that leaves the thread of the test would make its result depend on chance.</summary>
    private sealed class SingleThreadScheduler : TestScheduler
    {
        private readonly Thread thread = Thread.CurrentThread;

        public string? CallFromOtherThread { get; private set; }

        public override IDisposable ScheduleAbsolute<TState>(TState state, long dueTime, Func<IScheduler, TState, IDisposable> action)
        {
            if (Thread.CurrentThread != thread) CallFromOtherThread = Environment.StackTrace;
            return base.ScheduleAbsolute(state, dueTime, action);
        }
    }
}
