using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Finds out how far a node has erased, and waits for all members.</summary>
internal static class ErasureProgress
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250), MaxWait = TimeSpan.FromMinutes(10);

    /// <summary>A member with one of these alarms needs an operator before it can finish.</summary>
    private static readonly string[] Obstacles =
    [
        nameof(AlarmKind.ApplyStopped), nameof(AlarmKind.StateMachineStalled), nameof(AlarmKind.SnapshotFailed),
        nameof(AlarmKind.LowDiskSpace), nameof(AlarmKind.IncomingSnapshotDropped),
    ];

    /// <summary>Returns the latest erasure that the log, the change feeds, the files and the journal of a node have all finished.</summary>
    public static LogIndex GetErasedIndex(RunningNode running)
    {
        var inLog = running.Node.State.Snapshot.ErasureIndex;
        var inFiles = (running.Resources.Storage as FileStorage)?.ErasedIndex ?? inLog;
        var inJournal = running.Resources.Journal?.ErasedIndex ?? inLog;
        LogIndex[] parts = [inLog, inFiles, inJournal, running.Node.Machines.ErasedIndex];
        return parts.Min();
    }

    /// <summary>Waits until each member has finished an erasure, or cannot.</summary>
    public static async Task<ErasureReport> WaitAsync(
        ulong index, StatusCollector status, TimeProvider time, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        while (true)
        {
            var members = (await status.CollectAsync(cancellationToken).ConfigureAwait(false)).Members;
            var pending = members.Where(member => (member.Node?.ErasedIndex ?? 0) < index).ToList();
            if (!pending.Exists(CanFinish) || time.GetElapsedTime(start) > MaxWait)
                return new()
                {
                    Index = index,
                    Finished = members.Except(pending).Select(member => member.Id).ToValueList(),
                    Pending = pending.Select(member => member.Id).ToValueList(),
                };

            await Task.Delay(PollInterval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private static bool CanFinish(MemberStatus member) => member.Node is { } node ? !node.Alarms.Intersect(Obstacles).Any() : member.IsSlow;
}
