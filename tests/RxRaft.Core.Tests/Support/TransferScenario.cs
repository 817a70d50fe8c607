using System.Collections.Generic;
using System.Linq;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>
/// In virtual time: S1 leads with a state of 100 MB while clients write, S2 is nearby, and S3 needs the snapshot over a link with
/// limited bandwidth. Only the sizes of snapshots and commands matter, so they share one array.
/// </summary>
internal sealed class TransferScenario
{
    public const long Megabyte = 1_000_000, StateBytes = 100 * Megabyte;

    private static readonly byte[] Bytes = new byte[Megabyte];

    private readonly Dictionary<NodeId, NodeState> nodes = [];
    private readonly PriorityQueue<Action, (TimeSpan At, long Number)> events = new();
    private TimeSpan now, linkFreeAt, lastArrival, restoredAt;
    private long eventCount;
    private ulong commandCount;

    public TransferScenario(SnapshotPolicy? policy = null)
    {
        var settings = Given.Settings with { Snapshots = policy ?? SnapshotPolicy.Default };
        var log = RaftLog.FromSnapshot(new Snapshot(At(1, 4), ClusterOf(3), StateBytes));
        nodes[S1] = ClientScenario.CreateLeader(log: log, settings: settings);
        nodes[S2] = Raft.Boot(S2, ClusterOf(3), settings, new(Leader.CurrentTerm, None, Leader.Log)).State;
        nodes[S3] = Raft.Boot(S3, ClusterOf(3), settings, PersistentState.Empty).State;
        now = Leader.Now.SinceStart;
        Schedule(now, WriteAndTick);
    }

    public double LinkBytesPerSecond { get; set; } = 125 * Megabyte;

    public TimeSpan RoundTrip { get; set; } = Ms(80);

    public long WrittenBytesPerSecond { get; set; } = 6 * Megabyte;

    public TimeSpan RestoreTime { get; set; } = Ms(1_000);

    public bool IsLinkDown { get; set; }

    public NodeState Leader => nodes[S1];

    public NodeState Follower => nodes[S3];

    public List<Reason> Reasons { get; } = [];

    public int Installations => Reasons.OfType<Reason.SnapshotInstalled>().Count();

    public long SentSnapshotBytes { get; private set; }

    public long MaxInflightBytes { get; private set; }

    /// <summary>The longest time that a message has waited for the link.</summary>
    public TimeSpan MaxQueueTime { get; private set; }

    public long LogBytes => Leader.Log.Size - Leader.Log.GetSizeUpTo(Leader.Log.Base.Index);

    public long MaxLogBytes { get; private set; }

    /// <summary>Whether the follower has applied all but the writes of the last 200 ms.</summary>
    public bool HasCaughtUp => Installations > 0 && Follower.LastApplied + 20 >= Leader.CommitIndex;

    public void Run(double seconds)
    {
        var end = now + TimeSpan.FromSeconds(seconds);
        while (events.TryPeek(out _, out var next) && next.At <= end)
        {
            now = next.At;
            events.Dequeue()();
        }
    }

    public void Process(NodeId node, Input input)
    {
        var step = Raft.Step(nodes[node], input with { At = new(now) });
        nodes[node] = step.State;
        Reasons.AddRange(step.Reasons);
        foreach (var effect in step.Effects) Execute(node, effect);
    }

    private void WriteAndTick()
    {
        var command = new Payload.Command(Samples.Request(++commandCount), 0, Bytes.AsMemory(0, (int)WrittenBytesPerSecond / 100));
        if (WrittenBytesPerSecond > 0) Process(S1, new Input.Propose(Seq1(new Proposal(command))));
        Process(S1, new Input.Tick());
        Process(S3, new Input.Tick());
        MaxLogBytes = Math.Max(MaxLogBytes, LogBytes);
        if (Leader.GetProgress(S3) is FollowerProgress.Install install)
            MaxInflightBytes = Math.Max(MaxInflightBytes, install.SentBytes - install.ReceivedBytes);
        Schedule(now + Ms(10), WriteAndTick);
    }

    private void Execute(NodeId node, Effect effect)
    {
        if (effect is Effect.Persist write) Deliver(now, node, new Input.Persisted(write.CurrentTerm, write.VotedFor, write.LastLog));
        else if (effect is Effect.Send(var to, var message))
            Send(node, to, message, message is AppendEntries append ? append.Entries.Fold(0L, (sum, entry) => sum + entry.Size) : 0);
        else if (effect is Effect.SendSnapshotChunk chunk && chunk.Snapshot == Leader.Snapshot)         // as in a storage
        {
            SentSnapshotBytes += chunk.Length;
            Send(node, chunk.To, chunk.ToMessage(Bytes.AsMemory(0, chunk.Length)), chunk.Length);
        }
        else if (effect is Effect.Apply(var entries))
            Deliver(node == S3 ? Max(now, restoredAt) : now, node, new Input.Applied(entries[^1].Index));
        else if (effect is Effect.TakeSnapshot(var last, var configuration))
            Deliver(now + Ms(500), node, new Input.SnapshotTaken(new(last, configuration, StateBytes)));
        else if (effect is Effect.RestoreSnapshot(var snapshot))
            Deliver(restoredAt = now + RestoreTime, node, new Input.Applied(snapshot.LastIncluded.Index));
    }

    private void Send(NodeId from, NodeId to, RaftMessage message, long bytes)
    {
        if (IsLinkDown && (from == S3 || to == S3)) return;

        var arrival = now + (from == S3 ? RoundTrip / 2 : Ms(1));
        if (to == S3)
        {
            MaxQueueTime = Max(MaxQueueTime, linkFreeAt - now);
            linkFreeAt = Max(now, linkFreeAt) + TimeSpan.FromSeconds(bytes / LinkBytesPerSecond);
            arrival = lastArrival = Max(lastArrival, linkFreeAt + RoundTrip / 2);
        }

        Deliver(arrival, to, new Input.Receive(from, message));
    }

    private void Deliver(TimeSpan at, NodeId node, Input input) => Schedule(at, () => Process(node, input));

    private void Schedule(TimeSpan at, Action action) => events.Enqueue(action, (at, eventCount++));

    private static TimeSpan Max(TimeSpan first, TimeSpan second) => first > second ? first : second;
}
