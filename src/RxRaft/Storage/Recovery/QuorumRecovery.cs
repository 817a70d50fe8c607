using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>Creates a new cluster from the directory of a survivor, if that is necessary and loses as little as possible.</summary>
/// <remarks>The best survivor is the one that an election would prefer (§3.6.1): it has every committed entry that any other has.</remarks>
internal static class QuorumRecovery
{
    /// <summary>Below the 1 GiB of one change, which also contains the configuration.</summary>
    private const long MaxRewrittenBytes = 1_000_000_000;

    /// <param name="files">The directory to recover.</param>
    /// <param name="others">The contents of <see cref="RecoveryOptions.SurvivorDirectories"/>.</param>
    public static async Task<NewClusterReport> RecoverAsync(
        IFileSystem files, Seq<StoppedStorage> others, RecoveryOptions options, CancellationToken cancellationToken)
    {
        using var directoryLock = StoppedStorage.LockExisting(files);
        var own = StoppedStorage.Read(files);
        foreach (var other in others) RequireSameCluster(own, other);

        var remote    = toSeq(options.Survivors).Map(node =>
            new SurvivorLog(new(node.Node), new(new Term(node.LastTerm), new LogIndex(node.LastIndex)), CanVote: true));
        var survivors = own.Cons(others).Map(storage => Summarize(storage, own.Log.Configuration)).ConcatStrict(remote);
        var lost      = toSeq(options.Lost.Distinct()).Map(id => new NodeId(id)).Strict();
        var named     = survivors.Map(survivor => survivor.Id).ConcatStrict(lost);
        RequireDistinct(own, named);
        RequireLostQuorum(own.Log.Configuration, survivors);
        var probeWarnings = await MemberProbe.RequireSilenceAsync(own, options, cancellationToken).ConfigureAwait(false);
        RequireBest(own, survivors);
        RequireAllVoters(own, lost, named);

        var state  = NewCluster.Create(own.Log, own.State.CurrentTerm, own.Node, DateTimeOffset.UtcNow);
        state = state with { Metadata = state.Metadata! with { ReplayDigest = own.State.Metadata?.ReplayDigest } };
        var change = CreateChange(state, rewritesAll: own.Contents.Damage is not null);
        cancellationToken.ThrowIfCancellationRequested();
        if (!options.DryRun) Write(files, own, change, state.Log.Snapshot);

        return NewCluster.Describe(files.Directory, own.Cluster, own.Node, state, own.Log) with
        {
            Warnings = [.. probeWarnings, .. FindWarnings(own, survivors.Tail, named)],
        };
    }

    private static SurvivorLog Summarize(StoppedStorage storage, ClusterConfiguration configuration) => new(
        storage.Node, storage.Log.Last,
        CanVote: storage.Contents.Damage is null
            && (storage.State.Metadata is not { } stored || !configuration.Metadata.HasOtherDisk(storage.Node, stored.Info.Disk)));

    private static void RequireSameCluster(StoppedStorage own, StoppedStorage other)
    {
        var (ours, theirs) = (own.Log.Configuration.Metadata, other.Log.Configuration.Metadata);
        if (own.Cluster != other.Cluster || (!ours.IsEmpty && !theirs.IsEmpty && ours.Identity != theirs.Identity))
            throw new RecoveryRefusedException(
                $"{other.Directory} belongs to the cluster {other.Cluster} ({theirs.Identity}), not to {own.Cluster} ({ours.Identity}): "
                + "check the path; if one of the two was already recovered, start that node, and empty the other directory");
    }

    private static void RequireDistinct(StoppedStorage own, Seq<NodeId> named)
    {
        if (named.Find(node => named.Count(other => other == node) > 1).Case is NodeId twice)
            throw new RecoveryRefusedException(twice == own.Node
                ? $"{own.Directory} is the directory of {twice} itself: name only other nodes as lost or as survivors"
                : $"{twice} is named twice: name it either as lost or as a survivor");
    }

    private static void RequireLostQuorum(ClusterConfiguration configuration, Seq<SurvivorLog> survivors)
    {
        var voters = survivors.Filter(survivor => survivor.CanVote).Map(survivor => survivor.Id).Filter(configuration.IsVoter).Strict();
        if (configuration.GetQuorumValue(node => voters.Contains(node)))
            throw new RecoveryRefusedException(
                $"No recovery is needed, because a quorum of the {configuration} has its data: start {TextFormat.Nodes(voters)}");
    }

    /// <remarks>Equal logs are decided by id, so that the same command on all survivors creates only one cluster.</remarks>
    private static void RequireBest(StoppedStorage own, Seq<SurvivorLog> survivors)
    {
        var best = survivors.OrderByDescending(survivor => survivor.Last).ThenBy(survivor => survivor.Id).First();
        if (best.Id == own.Node) return;

        var reason = best.Last == own.Log.Last ? $"the same log as {own.Node}, and the lower id"
            : $"a later log ({best.Last}) than {own.Node} ({own.Log.Last})";
        throw new RecoveryRefusedException($"{best.Id} has {reason}: recover the directory of {best.Id} instead");
    }

    private static void RequireAllVoters(StoppedStorage own, Seq<NodeId> lost, Seq<NodeId> named)
    {
        var configuration = own.Log.Configuration;
        if (lost.Find(node => !configuration.MemberSet.Contains(node)).Case is NodeId unknown)
            throw new RecoveryRefusedException($"{unknown} is named as lost, but {own.Node} knows only the {configuration}: check the id");

        if (configuration.MemberSet.Filter(node => configuration.IsVoter(node) && !named.Contains(node)) is { IsEmpty: false } unnamed)
            throw new RecoveryRefusedException(
                $"{TextFormat.Nodes(unnamed)} may have acknowledged writes that {own.Node} lacks: name each with --lost or --survivor");
    }

    private static Seq<string> FindWarnings(StoppedStorage own, Seq<SurvivorLog> otherSurvivors, Seq<NodeId> named) =>
        toSeq(own.Log.Configuration.Members).Filter(node => !named.Contains(node))
            .Map(learner => $"The learner {learner} was not named as a survivor: its log may be later than that of {own.Node}")
            .ConcatStrict(otherSurvivors.Map(other =>
                $"{other.Id} still belongs to the old cluster: empty its directory before you start it"))
            .ConcatStrict(RestoredStorage.IsOldCopy(own.State, own.Node)
                ? Seq1($"{own.Directory} is an old copy: the writes since that copy are lost") : Seq<string>())
            .ConcatStrict(Optional(own.Contents.Damage).Map(damage =>
                $"{damage.Message}. The snapshot covers that part, so nothing is lost"));

    /// <summary>Creates one change, because that is atomic. It rewrites the entries from the first configuration on, or all.</summary>
    private static Effect.Persist CreateChange(PersistentState state, bool rewritesAll)
    {
        var (log, kept) = (state.Log, state.Log.Base.Index);
        while (!rewritesAll && kept < log.LastIndex && log[kept.Next].Payload is not Payload.Configure) kept = kept.Next;

        return log.Size - log.GetSizeUpTo(kept) <= MaxRewrittenBytes
            ? new(state.CurrentTerm, None, log.Snapshot, log.Base, kept, log.EntriesAfter(kept), log.Last) { Metadata = state.Metadata }
            : throw new RecoveryRefusedException(
                "The log is too large to be rewritten in place: back up this directory and restore the backup");
    }

    private static void Write(IFileSystem files, StoppedStorage own, Effect.Persist change, Snapshot snapshot)
    {
        var segmentBytes = Math.Min(own.Contents.ActiveHeader.Size, FileStorageOptions.Default.SegmentBytes);
        var allocator    = NewCluster.CreateAllocator(files, own.Cluster, own.Node, segmentBytes);
        var (contents, active) = new StorageInitializer(files, own.Cluster, own.Node, allocator, files.Delete).Repair(own.Contents);
        var snapshotFile = contents.Summary.SnapshotFile with { Snapshot = snapshot };
        NewCluster.Write(contents, active, allocator, writer =>
        {
            writer.Add(change, snapshotFile, startsSegment: contents.Damage is not null);
            if (contents.Damage is null) return;

            // The last one first: a start ignores all segments before a missing one. A power failure must keep that order.
            writer.Sync();
            foreach (var segment in writer.TakeObsoleteSegments().Rev())
            {
                files.Delete(StorageFileNames.ForSegment(segment));
                files.SyncDirectory();
            }
        });
    }

    private sealed record SurvivorLog(NodeId Id, LogPosition Last, bool CanVote);
}
