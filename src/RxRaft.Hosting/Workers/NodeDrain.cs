using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Moves work away from a node before it is removed. Afterwards it could not release its partitions any more.</summary>
internal static class NodeDrain
{
    /// <summary>The wait is limited, because the node may be dead, or its work slow to stop. Its leases then expire.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Completes when the node has no partitions, or after 3 s. Runs at the leader.</summary>
    public static async Task RunAsync(RaftNode leader, NodeId target, TimeProvider time)
    {
        if (leader.FindPart(WorkersPart.Instance.Name) is not RaftNode<WorkerTable, WorkerCommand, WorkerResult> workers) return;
        if (!GetMembers().Any()) return;

        using var timeout = new CancellationTokenSource(MaxWait, time);
        try
        {
            await workers.ProposeAsync(new WorkerCommand.Drain(target.Value), timeout.Token).ConfigureAwait(false);
            while (GetMembers().Any(member => !member.Assignments.IsEmpty))
                await Task.Delay(PollInterval, time, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is OperationCanceledException or RaftRequestException)
        {
            // The removal may be the repair that the cluster needs, so nothing here prevents it.
        }

        IEnumerable<MemberState> GetMembers() =>
            workers.LatestState.State.Groups.Values.SelectMany(group => group.Members.Values).Where(member => member.Node == target.Value);
    }
}
