namespace RxRaft.Storage;

/// <summary>The storage of a stopped node, read without any change, and without knowing its cluster or node.</summary>
internal sealed record StoppedStorage(string Directory, ClusterName Cluster, NodeId Node, StorageContents Contents)
{
    public PersistentState State => Contents.State;

    public RaftLog Log => State.Log;

    /// <summary>Locks a directory that contains a storage.</summary>
    /// <exception cref="StorageUnusableException">It contains none, or is in use.</exception>
    public static IDisposable LockExisting(IFileSystem files)
    {
        var names = files.GetFileNames().Filter(name => !StorageFileNames.IsIgnored(name)).Strict();
        if (names.Contains(StorageFileNames.Identity)) return Lock(files);

        throw StorageUnusableException.Create(files.Directory,
            names.IsEmpty ? "is empty: check the path, and that the disk is mounted"
            : names.Contains(StorageFileNames.Restoring) ? "contains an unfinished restore: restore the backup again"
            : $"is not a data directory of RxRaft: it has '{names.Head}', but no file named {StorageFileNames.Identity}; check the path");
    }

    public static IDisposable Lock(IFileSystem files) =>
        files.TryLock(StorageFileNames.Lock) ?? throw StorageUnusableException.Create(files.Directory, "is in use: stop its node first");

    /// <summary>Reads a locked directory from which a new cluster could start.</summary>
    /// <exception cref="StorageCorruptionException">A file is damaged, and not only in entries that the snapshot covers.</exception>
    /// <exception cref="StorageUnusableException">The node has not joined a cluster, or the format is too new.</exception>
    public static StoppedStorage Read(IFileSystem files)
    {
        var (cluster, node) = StorageReader.ReadOwner(files);
        var contents = new StorageReader(files, cluster, node) { Tolerates = ToleratedDamage.CoveredEntries }.Read();
        var state = LastDigestFormat.AddTo(contents.State, (offset, destination) => DigestFile.ReadOnce(files, offset, destination));
        var storage = new StoppedStorage(files.Directory, cluster, node, contents with { State = state });
        if (storage.Log.Configuration.IsEmpty)
            throw StorageUnusableException.Create(files.Directory, $"has no cluster's data, because {node} is blank: use another node");

        return storage;
    }

    /// <inheritdoc cref="DataDirectory.CreateBackup"/>
    public static Backup CreateBackup(IFileSystem files)
    {
        using var directoryLock = LockExisting(files);
        var storage = Read(files);
        var log     = storage.Log.WithSnapshot(storage.Log.Snapshot, storage.Log.Snapshot.LastIncluded);
        var reader  = new SnapshotReader(files, storage.Contents.Summary.SnapshotFile);
        return new(
            new(storage.Cluster, storage.Node, DateTimeOffset.UtcNow, MayBeStale: true, storage.State.CurrentTerm, log)
            {
                ReplayDigest = storage.State.Metadata?.ReplayDigest,
            },
            new SnapshotStream(log.Snapshot.Size, reader.Read, reader.ReleaseReference));
    }

    /// <inheritdoc cref="DataDirectory.Inspect"/>
    public static DataDirectoryContents Inspect(IFileSystem files)
    {
        using var directoryLock = LockExisting(files);
        var log = new LogBuilder();
        (ClusterName Cluster, NodeId Node)? owner = null;
        try
        {
            owner = StorageReader.ReadOwner(files);
            var contents = new StorageReader(files, owner.Value.Cluster, owner.Value.Node).Read(log);
            var tornTail = contents.RecoveryReport.TornTail.Case as TornTail;
            return new(Describe(files, owner, contents.State) with { TornTail = tornTail }, contents.State.Log);
        }
        catch (StorageCorruptionException damage)
        {
            var state = log.MissingEntries.IsNone && log.FindError() is null ? log.BuildState() : PersistentState.Empty;
            return new(Describe(files, owner, state) with { Damage = new(damage.File, damage.Offset, damage.Message) }, state.Log);
        }
    }

    private static DataDirectoryReport Describe(IFileSystem files, (ClusterName Cluster, NodeId Node)? owner, PersistentState state)
    {
        var (log, configuration, metadata) = (state.Log, state.Log.Configuration, state.Log.Configuration.Metadata);
        return new(files.Directory, owner?.Cluster.Name, owner?.Node.Value)
        {
            ClusterIdentity      = metadata.Identity.ToString(),
            Term          = state.CurrentTerm.Value,
            VotedFor      = (state.VotedFor.Case as NodeId?)?.Value,
            FirstIndex    = log.Base.Index.Next.Value,
            FirstTerm     = (log.TermAt(log.Base.Index.Next).Case as Term?)?.Value,
            LastIndex     = log.LastIndex.Value,
            LastTerm      = log.Last.Term.Value,
            SnapshotIndex = log.Snapshot.LastIncluded.Index.Value,
            SnapshotTerm  = log.Snapshot.LastIncluded.Term.Value,
            SnapshotBytes = log.Snapshot.Size,
            LogBytes      = log.Size - log.GetSizeUpTo(log.Base.Index),
            FileBytes     = files.GetFileNames().Filter(StorageFileNames.IsData).Sum(name => GetLength(files, name)),
            Members       = [.. toSeq(configuration.Members).Map(
                id => new StoredMember(id.Value, configuration.IsVoter(id), metadata.Addresses.Find(id).Case as string))],
            IsJoint       = configuration is ClusterConfiguration.Joint,
            LibraryLevel  = metadata.LibraryLevel,
            FeatureLevel  = metadata.FeatureLevel,
            IsOldCopy     = owner is { Node: var node } && RestoredStorage.IsOldCopy(state, node),
        };
    }

    private static long GetLength(IFileSystem files, string name)
    {
        using var file = files.OpenRead(name);
        return file.Length;
    }
}
