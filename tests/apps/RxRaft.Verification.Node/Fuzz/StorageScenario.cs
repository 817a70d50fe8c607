using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification;

/// <summary>
/// A random sequence of storage operations, as a node could request them, with the states that the storage must contain. The seed
/// determines everything.
/// </summary>
internal sealed class StorageScenario
{
    private static readonly ClusterConfiguration[] Configurations =
    [
        ClusterConfiguration.Of(1, 2, 3),
        ClusterConfiguration.Of(1, 2, 300000),
        new ClusterConfiguration.Simple(NodeSet.Of(new NodeId(1)), NodeSet.Of(new NodeId(7), new NodeId(8))),
        new ClusterConfiguration.Joint(
            NodeSet.Of(new NodeId(1), new NodeId(2)), NodeSet.Of(new NodeId(2), new NodeId(4)), NodeSet.Of(new NodeId(9))),
    ];

    private readonly Random random;
    private readonly List<StorageOperation> operations = [];
    private PersistentState state = PersistentState.Empty;

    private StorageScenario(int seed) => random = new(seed);

    /// <summary>The state before all changes, the state after the first change, and so on.</summary>
    public List<PersistentState> States { get; } = [PersistentState.Empty];

    public IReadOnlyList<StorageOperation> Operations => operations;

    /// <param name="seed">Determines the scenario.</param>
    /// <param name="operations">Minimum number of operations. A snapshot can add several.</param>
    public static StorageScenario Generate(int seed, int operations)
    {
        var scenario = new StorageScenario(seed);
        while (scenario.operations.Count < operations) scenario.AddOperation();
        return scenario;
    }

    /// <summary>Returns the content of a snapshot. It depends only on the snapshot's size, index and term.</summary>
    public static byte[] GetContent(Snapshot snapshot)
    {
        var bytes = new byte[snapshot.Size];
        new Random((int)(snapshot.LastIncluded.Index.Value * 31 + snapshot.LastIncluded.Term.Value)).NextBytes(bytes);
        return bytes;
    }

    private void AddOperation()
    {
        var kind = random.Next(10);
        if (kind == 0) AddSnapshot(isOwn: true);
        else if (kind == 1) AddSnapshot(isOwn: false);
        else
        {
            var changes = Enumerable.Range(0, random.Next(1, 4)).Select(_ => Apply(CreateChange())).ToArray();
            operations.Add(new StorageOperation.PersistBatch(toSeq(changes)));
        }
    }

    private Effect.Persist Apply(Effect.Persist change)
    {
        state = state.Apply(change);
        States.Add(state);
        return change;
    }

    private Effect.Persist CreateChange()
    {
        var kind = random.Next(6);
        var log  = state.Log;
        if (kind == 0) return CreateVote(new NodeId((ulong)random.Next(1, 4)));
        if (kind == 1 && log.LastIndex > log.Snapshot.LastIncluded.Index)
        {
            var removed = (int)Math.Min(random.Next(1, 6), (long)(log.LastIndex.Value - log.Snapshot.LastIncluded.Index.Value));
            return CreateAppend(new Term(state.CurrentTerm.Value + 1), new(log.LastIndex.Value - (ulong)removed), random.Next(0, 4));
        }

        return CreateAppend(state.CurrentTerm.Value == 0 ? new Term(1) : state.CurrentTerm, log.LastIndex, random.Next(1, 6));
    }

    private Effect.Persist CreateVote(NodeId candidate) => new(
        state.CurrentTerm.Next, candidate, None, LogPosition.Zero, state.Log.LastIndex, [], state.Log.Last);

    /// <summary>Keeps the entries up to an index, removes the others and appends new ones.</summary>
    private Effect.Persist CreateAppend(Term term, LogIndex keep, int count)
    {
        var entries = new LogEntry[count];
        for (var i = 0; i < count; i++) entries[i] = new(new(term, keep + (i + 1)), CreatePayload());
        var last = count == 0 ? state.Log.PositionAt(keep) : entries[^1].Position;
        return new(term, state.VotedFor, None, LogPosition.Zero, keep, toSeq(entries), last);
    }

    private Payload CreatePayload() => random.Next(14) switch
    {
        0 => Payload.Noop.Instance,
        1 => Payload.CheckState.Instance,
        2 or 3 => new Payload.OpenSession(new(SessionId.None, (ulong)random.Next()), random.Next(1, 1000)) { Lifetime = new(7) },
        4 or 5 => new Payload.Configure(Configurations[random.Next(Configurations.Length)]),
        6 or 7 => new Payload.Command(new(new SessionId(4), ulong.MaxValue), 3, new byte[random.Next(2000)]),            // zeros
        _ => new Payload.Command(new(new SessionId((ulong)random.Next()), 1), 1, CreateRandomBytes(random.Next(300))),
    };

    private byte[] CreateRandomBytes(int length)
    {
        var bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }

    /// <summary>
    /// Adds a snapshot of the node's own log, after which some of its entries may stay; or a snapshot of a leader, which is ahead
    /// of the log.
    /// </summary>
    private void AddSnapshot(bool isOwn)
    {
        var log  = state.Log;
        var last = isOwn
            ? new LogIndex((ulong)random.NextInt64((long)log.Snapshot.LastIncluded.Index.Value, (long)log.LastIndex.Value + 1))
            : log.LastIndex + random.Next(1, 20);
        if (isOwn && last == log.Snapshot.LastIncluded.Index) return;

        var position = isOwn ? log.PositionAt(last) : new LogPosition(state.CurrentTerm.Next, last);
        var snapshot = new Snapshot(
            position, isOwn ? log.ConfigurationAt(last) : Configurations[random.Next(Configurations.Length)], random.Next(0, 3000));
        if (isOwn) operations.Add(new StorageOperation.SaveSnapshot(snapshot));
        else AddChunks(snapshot);

        var logStart = !isOwn || random.Next(2) == 0 ? position
            : log.PositionAt(new((ulong)random.NextInt64((long)log.Base.Index.Value, (long)last.Value + 1)));
        var change = new Effect.Persist(
            isOwn ? state.CurrentTerm : position.Term, isOwn ? state.VotedFor : None, snapshot, logStart,
            isOwn ? log.LastIndex : last, [], isOwn ? log.Last : position);
        operations.Add(new StorageOperation.PersistBatch(Seq1(Apply(change))));
    }

    private void AddChunks(Snapshot snapshot)
    {
        var content = GetContent(snapshot);
        if (random.Next(2) == 0 && content.Length > 1) AddChunk(0, content.Length / 3);             // an attempt that is restarted
        for (var offset = 0; offset < content.Length || offset == 0;)
        {
            var count = Math.Min(content.Length - offset, random.Next(1, 1500));
            AddChunk(offset, count);
            offset += Math.Max(1, count);
        }

        void AddChunk(int offset, int count) =>
            operations.Add(new StorageOperation.WriteSnapshotChunk(new(snapshot, offset, content.AsMemory(offset, count))));
    }
}
