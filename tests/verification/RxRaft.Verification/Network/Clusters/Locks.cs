using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading.Tasks;
using Microsoft.Extensions.Logging.Abstractions;
using RxRaft.Coordination;
using RxRaft.DistributedLock;

namespace RxRaft.Verification.Network;

/// <summary>Processes that compete for one lock, under random faults.</summary>
internal static class Locks
{
    private const double Expiry = 1_500;

    public static void Competition(World world)
    {
        world.UsesTls = world.Plan.PrefersTls;
        var cluster = new Cluster(world, world.Pick(1, 3)) { StartNode = StartNode }.Start();
        var (holders, tokens) = (new List<Holder>(), new List<long> { 0 });
        holders.AddRange(Enumerable.Range(20, 2).Select(number => new Holder(cluster, number, OnAcquired)));
        holders.ForEach(holder => holder.Acquire());
        new Faults(cluster, [.. holders]).Run(2_500, () => { });
        var (before, limit) = (tokens[^1], WholeClusters.GetRecoveryTime(world) + 3 * Expiry);
        world.Await(() => holders.All(holder => holder.LastToken > before), limit, "Every process gets the lock again");

        void OnAcquired(Holder holder)
        {
            world.Check(!holders.Any(other => other != holder && other.IsInside), "One process holds a lock");
            world.Check(holder.LastToken > tokens[^1], "Fencing tokens grow");
            tokens.Add(holder.LastToken);
        }
    }

    private static RaftNode StartNode(TcpTransport transport, RaftNodeOptions options)
    {
        var node = RaftNode.Run(options, LockStateMachine.Instance);
        var monitor = new LeaseMonitor<LockTable>(LockStateMachine.Instance, node.Runtime.Threads.Timers);
        monitor.Start(node.Machines.Get<LockTable>());
        node.ServeClients(transport);
        return node;
    }

    private sealed class Holder : ClientHost
    {
        private static readonly LockMetrics Metrics = new(meterFactory: null, NullLoggerFactory.Instance);

        private readonly Action<Holder> onAcquired;
        private readonly Func<ValueTask> dispose;
        private readonly RaftLock shared;
        private RaftLockHandle? handle;
        private bool isStopped;

        /// <summary>Like <see cref="RaftLockProvider.Connect"/>, but with the clock of the host.</summary>
        public Holder(Cluster cluster, int number, Action<Holder> onAcquired) : base(cluster.World, number)
        {
            var remote = RaftClient.Connect(CreateOptions(cluster.Founders, timeout: 2_000), LockStateMachine.Instance);
            var id = remote.Sender.Pool.Ids.Create();
            var renewals = LeaseConnection.ForRemote(remote.GetClient<LockTable>(), LockStateMachine.Instance, Clock);
            var options = new LeaseOptions { Lifetime = TimeSpan.FromMilliseconds(Expiry) };
            var keeper = new LeaseKeeper(renewals, id, $"{number}", options, LockStateMachine.Instance.RenewalsPerLifetime, Clock);
            var provider = RaftLockProvider.Create(remote.GetClient<LockTable>(), keeper, Metrics, Clock, remote.DisposeAsync);
            (this.onAcquired, dispose, shared) = (onAcquired, provider.DisposeAsync, provider.CreateLock("shared"));
        }

        public long LastToken { get; private set; }

        public bool IsInside => handle is { HandleLostToken.IsCancellationRequested: false };

        public void Acquire()
        {
            var call = shared.AcquireAsync().AsTask();
            call.ContinueInline().OnCompleted(() =>
            {
                World.Check(isStopped || call.IsCompletedSuccessfully, "A wait for a lock does not fail", $"{call.GetError()}");
                if (!call.IsCompletedSuccessfully) return;

                (handle, LastToken) = (call.Result, call.Result.FencingToken);
                onAcquired(this);
                Clock.Schedule(TimeSpan.FromMilliseconds(World.Pick(20, 100, 300, Expiry + 300)), Release);
            });
        }

        protected override ValueTask DisposeClient()
        {
            isStopped = true;
            return dispose();
        }

        private void Release()
        {
            (var held, handle) = (handle!, null);
            held.DisposeAsync().AsTask().ContinueInline().OnCompleted(Acquire);
        }
    }
}
