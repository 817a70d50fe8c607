namespace RxRaft.Storage;

/// <summary>Turns the log of an old cluster into the first state of a new one, with one voter.</summary>
/// <remarks>
/// Every configuration is replaced, not only the latest: a node that joins uses each one that it receives (§4.1), and would contact the
/// members of the old cluster. Positions, commands and all levels stay, so every state machine computes the same state as before.
/// One more configuration marks the restore for the state machines, and pauses the service.
/// </remarks>
internal static class NewCluster
{
    /// <summary>A distance between terms that exceeds the number of elections in any cluster.</summary>
    private const ulong TermsAhead = 1_000_000_000;

    /// <summary>In milliseconds. A clock that is behind the old term by no more than this has an everyday error.</summary>
    private const ulong MaxUsualLag = 2 * TimeSpan.MillisecondsPerDay;

    /// <summary>Creates the first state of the new cluster.</summary>
    /// <param name="old">The log of the old cluster.</param>
    /// <param name="oldTerm">Its latest known term.</param>
    /// <param name="self">The only voter.</param>
    /// <param name="now">The wall clock.</param>
    /// <param name="isClone">Whether the new cluster has another name, so that the old one may still exist.</param>
    /// <param name="drawRandom">For simulations; by default real random numbers.</param>
    public static PersistentState Create(
        RaftLog old, Term oldTerm, NodeId self, DateTimeOffset now, bool isClone = false, Func<ulong>? drawRandom = null)
    {
        drawRandom ??= SegmentHeader.NewSalt;
        var latest   = old.Configuration.Metadata;
        var identity = isClone ? ClusterIdentity.FromRandom(drawRandom()) : latest.Identity.CreateSuccessor(drawRandom());
        var disk     = new DiskId(drawRandom());
        var timeouts = latest.Timeouts;
        var position = new LogPosition(GetFirstTerm(oldTerm, now), old.LastIndex.Next);
        var metadata = new ClusterMetadata(latest.LibraryLevel, identity, timeouts, NodeMap.Of((self, disk)), []);

        var snapshot = old.Snapshot with { Configuration = Replace(old.Snapshot.Configuration) };
        LogEntry[] entries = [.. old.EntriesAfter(old.Base.Index)];
        for (var i = 0; i < entries.Length; i++)
            if (entries[i].Payload is Payload.Configure(var configuration))
                entries[i] = entries[i] with { Payload = new Payload.Configure(Replace(configuration)) };

        var pauses  = latest.Pauses | ClusterPauses.Service | (isClone ? ClusterPauses.Outbox : ClusterPauses.None);
        var restore = old.Configuration with
        {
            Metadata = latest with { Pauses = pauses, RestoreIndex = position.Index, IsClone = isClone },
        };

        var log  = RaftLog.FromSnapshot(snapshot, old.Base).Append(entries.AsSeq()).WithSnapshot(snapshot, old.Base)
            .Append(Seq1(new LogEntry(position, new Payload.Configure(Replace(restore)))));
        var info = new NodeInfo(identity, disk, StartCount: 1, StartId: disk.Value, metadata.LibraryLevel, timeouts, timeouts);
        return new(position.Term, None, log)
        {
            Metadata = new(info, Peers: [], timeouts.MinElectionTimeout, FirstConfiguration: ClusterConfiguration.Empty),
        };

        // State machines read these values, also those of an earlier restore.
        ClusterConfiguration Replace(ClusterConfiguration configuration) => ClusterConfiguration.Of(self.Value) with
        {
            Metadata = metadata with
            {
                LibraryLevel  = LibraryLevels.GetActive(configuration.Metadata),
                FeatureLevel  = configuration.Metadata.FeatureLevel,
                StateMachines = configuration.Metadata.StateMachines,
                Contracts     = configuration.Metadata.Contracts,
                Pauses        = configuration.Metadata.Pauses,
                RestoreIndex  = configuration.Metadata.RestoreIndex,
                IsClone       = configuration.Metadata.IsClone,
                RestoreTerm   = position.Term,
                ErasureIndex  = KeepIfPending(configuration.Metadata.ErasureIndex),
            },
        };

        // The new cluster has to erase only what its log still has.
        LogIndex KeepIfPending(LogIndex erasure) => erasure > old.Snapshot.LastIncluded.Index ? erasure : LogIndex.Zero;
    }

    /// <summary>Returns a term above those of all earlier clusters with this data, because terms are fencing tokens.</summary>
    /// <remarks>
    /// A fixed distance would give two restores of one backup the same terms. So this is the Unix time in milliseconds, which grows
    /// faster than any term. If the clock is or was far off, the distance is used in addition.
    /// </remarks>
    public static Term GetFirstTerm(Term old, DateTimeOffset now)
    {
        var time = (ulong)Math.Max(0, now.ToUnixTimeMilliseconds());
        if (time <= TermsAhead || time + MaxUsualLag < old.Value) return new(checked(old.Value + TermsAhead + time));
        if (time > old.Value) return new(time);

        // A few minutes ahead, and one more with each second. A term far in the future would make the wall clock useless for the next loss.
        var lag = old.Value - time;
        return new(old.Value + (2 * MaxUsualLag - lag) / TimeSpan.MillisecondsPerSecond);
    }

    public static NewClusterReport Describe(string directory, ClusterName cluster, NodeId self, PersistentState state, RaftLog old) => new(
        directory, cluster.Name, state.Log.Configuration.Metadata.Identity.ToString(), self.Value, state.CurrentTerm.Value,
        old.LastIndex.Value, old.Last.Term.Value, Warnings: []);

    /// <summary>Creates an allocator that works on the calling thread.</summary>
    public static SegmentAllocator CreateAllocator(IFileSystem files, ClusterName cluster, NodeId self, long segmentBytes) =>
        new(files, StorageReader.GetClusterChecksum(cluster), self, segmentBytes, work => work(), SegmentHeader.NewSalt);

    /// <summary>Adds changes to a log, makes them durable, and closes its files.</summary>
    public static void Write(StorageContents contents, LogSegment active, SegmentAllocator allocator, Action<LogWriter> addChanges)
    {
        var writer = new LogWriter(contents, active, allocator, FileStorageOptions.Default.MaxBatchBytes);
        try
        {
            addChanges(writer);
            writer.Sync();
        }
        finally
        {
            writer.Close();
            allocator.Close();
        }
    }
}
