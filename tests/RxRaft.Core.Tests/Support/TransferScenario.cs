using System.Collections.Generic;
using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>
/// In virtual time: S1 leads with a state of 100 MB while clients write, S2 is nearby, and S3 needs the snapshot over a link with
/// limited bandwidth. Only the sizes of snapshots and commands matter.
/// </summary>
internal sealed class TransferScenario : TestCluster
{
    public const long Megabyte = 1_000_000, StateBytes = 100 * Megabyte;

    private TimeSpan linkFreeAt, lastArrival, restoredAt;

    public TransferScenario(SnapshotPolicy? policy = null)
        : base(Given.Settings with { Snapshots = policy ?? SnapshotPolicy.Default }, () => new SizedReplica(StateBytes))
    {
        var log = RaftLog.FromSnapshot(new Snapshot(At(1, 4), ClusterOf(3), StateBytes));
        StartFounder(S1, ClusterOf(3), new(T(1), None, log));
        StartFounder(S2, ClusterOf(3), new(T(1), None, log));
        StartFounder(S3, ClusterOf(3));

        IsLinkDown = true;
        Process(ElectLeader(), new Input.TransferLeadership(CreateRequest(), S1));
        Assert.Equal(S1, ElectLeader());
        IsLinkDown = false;
        Schedule(Now, Write);
    }

    public double LinkBytesPerSecond { get; set; } = 125 * Megabyte;

    public TimeSpan RoundTrip { get; set; } = Ms(80);

    public long WrittenBytesPerSecond { get; set; } = 6 * Megabyte;

    public TimeSpan RestoreTime { get; set; } = Ms(1_000);

    public bool IsLinkDown { get; set; }

    public NodeState Sender => this[S1];

    public NodeState Follower => this[S3];

    public int Installations => GetReasons<Reason.SnapshotInstalled>().Count();

    public long SentSnapshotBytes { get; private set; }

    public long MaxInflightBytes { get; private set; }

    /// <summary>The longest time that a message has waited for the link.</summary>
    public TimeSpan MaxQueueTime { get; private set; }

    public long LogBytes => Sender.Log.Size - Sender.Log.GetSizeUpTo(Sender.Log.Base.Index);

    public long MaxLogBytes { get; private set; }

    /// <summary>Whether the follower has applied all but the writes of the last 200 ms.</summary>
    public bool HasCaughtUp => Installations > 0 && Follower.LastApplied + 20 >= Sender.CommitIndex;

    public IEnumerable<T> GetReasons<T>() => Reasons.Select(entry => entry.Reason).OfType<T>();

    public void RunFor(double seconds) => Run(1_000 * seconds);

    protected override void Start(Member member, Effect effect)
    {
        if (effect is Effect.SendSnapshotChunk chunk)
        {
            if (chunk.Snapshot != Sender.Snapshot) return;          // as in a storage
            SentSnapshotBytes += chunk.Length;
        }

        Execute(member, effect);
    }

    protected override void Complete(Member member, Effect effect, Input result)
    {
        if (effect is Effect.RestoreSnapshot && member.Id == S3) restoredAt = Now + RestoreTime;

        var waitsForRestore = member.Id == S3 && result is Input.Applied;
        CompleteAt(waitsForRestore ? Max(Now, restoredAt) : effect is Effect.TakeSnapshot ? Now + Ms(500) : Now, member, result);
    }

    protected override void Send(Member from, NodeId to, RaftMessage message)
    {
        if (IsLinkDown && (from.Id == S3 || to == S3)) return;

        var arrival = Now + (from.Id == S3 ? RoundTrip / 2 : Ms(1));
        if (to == S3)
        {
            MaxQueueTime = Max(MaxQueueTime, linkFreeAt - Now);
            linkFreeAt = Max(Now, linkFreeAt) + TimeSpan.FromSeconds(GetBytes(message) / LinkBytesPerSecond);
            lastArrival = Max(lastArrival, linkFreeAt + RoundTrip / 2);
            arrival = lastArrival;
        }

        Deliver(arrival, from.Id, to, message);
    }

    private static long GetBytes(RaftMessage message) => message switch
    {
        AppendEntries append => append.Entries.Fold(0L, (sum, entry) => sum + entry.Size),
        InstallSnapshot chunk => chunk.Data.Length,
        _ => 0,
    };

    /// <summary>Proposes the writes of 10 ms, and takes the measurements.</summary>
    private void Write()
    {
        var command = new Payload.Command(CreateRequest(), 0, SizedReplica.Zeros[..((int)WrittenBytesPerSecond / 100)]);
        if (WrittenBytesPerSecond > 0) Step(Members[S1], new Input.Propose(Seq1(new Proposal(command))));

        MaxLogBytes = Math.Max(MaxLogBytes, LogBytes);
        if (Sender.GetProgress(S3) is FollowerProgress.Install install)
            MaxInflightBytes = Math.Max(MaxInflightBytes, install.SentBytes - install.ReceivedBytes);
        Schedule(Now + Ms(10), Write);
    }
}
