using System.Text;

namespace RxRaft.Storage;

/// <summary>Reads the files of a storage without changing them.</summary>
/// <param name="firstNeeded">
/// The number of the first segment that the log needs. Earlier segments are not opened, because they may be deleted
/// concurrently.
/// </param>
internal sealed class StorageReader(IFileSystem files, ClusterName cluster, NodeId self, ulong firstNeeded = 0)
{
    private readonly Seq<string> names = files.GetFileNames();

    public ToleratedDamage Tolerates { get; init; }

    /// <summary>
    /// Returns whether nothing was ever written here. Then the storage can be created, and replaces unfinished files.
    /// </summary>
    /// <exception cref="StorageUnusableException">There are files, but no identity file.</exception>
    public bool IsNew()
    {
        if (names.Contains(StorageFileNames.Identity)) return false;
        if (names.Contains(StorageFileNames.Restoring))
            throw new StorageUnusableException(files.Directory, "it contains an unfinished restore; restore the backup again");

        var others = names.Filter(name => !IsIgnorableBeforeCreation(name)).Strict();
        if (others.IsEmpty) return true;

        var data = others.Filter(StorageFileNames.IsData).Strict();
        throw new StorageUnusableException(files.Directory, data.IsEmpty
            ? $"it has files or directories that do not belong to a node ({string.Join(", ", others.Take(3))}): "
                + "move them elsewhere, or give the node an empty directory of its own"
            : $"it has files ({string.Join(", ", data.Take(3))}), but none named {StorageFileNames.Identity}: "
                + "a node that started here could have forgotten its vote");
    }

    /// <summary>Returns the cluster and node that the identity file names.</summary>
    public static (ClusterName Cluster, NodeId Node) ReadOwner(IFileSystem files)
    {
        var identity = new StorageReader(files, cluster: default, self: default).ReadIdentity();
        return (new(identity.Cluster), identity.Node);
    }

    /// <summary>Checks that the storage belongs to this node.</summary>
    /// <inheritdoc cref="Read()" path="/exception"/>
    private StorageIdentity CheckIdentity()
    {
        var identity = ReadIdentity();
        if (identity.Cluster != cluster.Name)
            throw new StorageUnusableException(files.Directory, $"it belongs to the cluster {identity.Cluster}, not to {cluster}");
        if (identity.Node != self) throw new StorageUnusableException(files.Directory, $"it belongs to {identity.Node}, not to {self}");

        return identity;
    }

    /// <summary>Reads and checks all files.</summary>
    /// <exception cref="StorageCorruptionException">A file is damaged.</exception>
    /// <exception cref="StorageUnusableException">The storage belongs to another node or cluster, or has another format.</exception>
    public StorageContents Read() => Read(new LogBuilder());

    /// <inheritdoc cref="Read()"/>
    /// <param name="log">An empty builder. After an exception it has the records before the damage.</param>
    public StorageContents Read(LogBuilder log)
    {
        var identity = CheckIdentity();

        var segments = FindSegments();
        var lastUsed = FindLastUsedSegment(segments);
        var (activeHeader, end) = (default(SegmentHeader), default(SegmentEnd));
        foreach (var number in segments.Filter(number => number <= lastUsed))
        {
            try
            {
                (activeHeader, end) = ReadSegment(number, log, end.NextSequence, isLast: number == lastUsed);
            }
            catch (StorageCorruptionException damage) when (Tolerates is ToleratedDamage.CoveredEntries)
            {
                log.SkipDamage(damage);         // in the header of the segment, so none of its frames can be read
                end = default;
            }

            log.EndSegment(number);
        }

        log.CloseGaps();
        CheckLog(segments[0], log);
        var state = log.BuildState();
        var (snapshot, snapshotDamage) = VerifySnapshot(log.Summary.SnapshotFile, state.Log.Configuration);
        var summary       = log.Summary with { SnapshotFile = snapshot };
        var obsoleteFiles = FindObsoleteFiles(segments, summary.SnapshotFile.Number);
        var tornTail      = end.TornLength == 0 ? None : Some(new TornTail(GetSegmentPath(lastUsed), end.Offset, end.TornLength));
        return new(
            state, summary, log.Segments, activeHeader!, end,
            new(IsNew: false, log.Segments.All.Count, log.ChangeCount, log.EntryCount, tornTail, obsoleteFiles.ToValueList()))
        {
            Damage = log.SkippedDamage ?? snapshotDamage,
            LibraryLevel = identity.LibraryLevel,
        };
    }

    /// <summary>Checks the identity and the checksums of a log that is in use. Its last segment may be written meanwhile.</summary>
    /// <returns>The number of bytes in the segment files.</returns>
    /// <inheritdoc cref="Read()" path="/exception"/>
    public long Check(LogExtent extent)
    {
        DropCache(StorageFileNames.Identity);
        CheckIdentity();

        var (bytes, sequence) = (0L, 0UL);
        for (var number = extent.FirstSegment; number <= extent.LastSegment; number++)
        {
            var isLast = number == extent.LastSegment;
            DropCache(StorageFileNames.ForSegment(number));
            using var segment = OpenSegment(number);
            if (isLast) segment.Length = extent.EndOffset;
            var end = new SegmentReader(segment, mayBeTorn: false).Read(sequence, onRecord: null);
            DropCache(StorageFileNames.ForSegment(number));     // the system has read ahead, into the part that the log will write
            if (isLast && end.Offset != extent.EndOffset)
                throw new StorageCorruptionException(GetSegmentPath(number), end.Offset, "a frame that was written here is gone");

            bytes += segment.Header.Size;
            sequence = end.NextSequence;
        }

        return bytes;
    }

    /// <summary>Returns the CRC-32C of the cluster's name, which identifies the cluster in segment headers.</summary>
    internal static uint GetClusterChecksum(ClusterName cluster) => Checksum.Compute(Encoding.ASCII.GetBytes(cluster.Name));

    private StorageIdentity ReadIdentity()
    {
        var identity = StorageIdentity.Read(ReadFile(StorageFileNames.Identity), files.GetPath(StorageFileNames.Identity));
        if (identity.Format < StorageIdentity.FirstFormat)
            throw StorageUnusableException.Create(
                files.Directory, $"has format {identity.Format}, which is older than RxRaft 0.1.0: use the program that wrote it");
        if (identity.Format > StorageIdentity.MaxFormat)
            throw StorageUnusableException.Create(files.Directory, LibraryRelease.DescribeNewerData(
                StorageVersion.FindNewerRelease(files), $"format {identity.Format}", $"format {StorageIdentity.MaxFormat}"));

        return identity;
    }

    private void DropCache(string name)
    {
        using var file = files.OpenRead(name);
        file.DropCache();
    }

    /// <remarks>A missing file is never tolerated: it is a sign of a directory that was copied while its node ran.</remarks>
    private (SnapshotFile File, StorageCorruptionException? Damage) VerifySnapshot(SnapshotFile file, ClusterConfiguration configuration)
    {
        var canBeRepaired = configuration.MemberSet.Exists(member => member != self)
            && names.Contains(StorageFileNames.ForSnapshot(file.Number));
        try
        {
            return (SnapshotReader.Verify(files, file), null);
        }
        catch (StorageCorruptionException damage) when (Tolerates is ToleratedDamage.Snapshot && canBeRepaired)
        {
            return (file, damage);
        }
    }

    private byte[] ReadFile(string name)
    {
        using var file = files.OpenRead(name);
        if (file.Length > System.Array.MaxLength)
            throw new StorageCorruptionException(
                files.GetPath(name), 0, $"it has {file.Length} bytes, more than {System.Array.MaxLength}");

        var buffer = new byte[file.Length];
        var readCount = file.Read(buffer, 0);
        return readCount == buffer.Length
            ? buffer
            : throw new StorageCorruptionException(
                files.GetPath(name), readCount, $"only {readCount} of {buffer.Length} bytes can be read");
    }

    private string GetSegmentPath(ulong number) => files.GetPath(StorageFileNames.ForSegment(number));

    /// <summary>
    /// Returns the last segments without a gap in their numbers. Those before a gap were obsolete and being deleted.
    /// </summary>
    private Seq<ulong> FindSegments()
    {
        var all = names.Map(StorageFileNames.ParseSegmentNumber).Somes().Filter(number => number >= firstNeeded)
            .OrderBy(number => number).ToSeq().Strict();
        if (all.IsEmpty)
            throw new StorageCorruptionException(
                GetSegmentPath(Math.Max(1, firstNeeded)), 0, "it is missing, and so are all later segments");

        var start = all.Count - 1;
        while (start > 0 && all[start] - all[start - 1] == 1) start--;
        return toSeq(all.Skip(start).ToArray());
    }

    /// <summary>Returns the last segment with any frames. At most one segment follows it, created ahead.</summary>
    private ulong FindLastUsedSegment(Seq<ulong> segments)
    {
        for (var i = segments.Count - 1; i >= 0; i--)
        {
            using var segment = OpenSegment(segments[i]);
            if (segment.MeasureWritten(segment.Header.FirstFrameOffset) > 0) return segments[i];
        }

        return segments[0] == 1UL
            ? 1UL
            : throw new StorageCorruptionException(
                GetSegmentPath(segments[0] - 1), 0, "it is missing, and all later segments are empty");
    }

    private SegmentFile OpenSegment(ulong number) =>
        new(files.OpenRead(StorageFileNames.ForSegment(number)), GetSegmentPath(number), files.Directory,
            header => CheckHeader(header, number));

    private void CheckHeader(SegmentHeader header, ulong number)
    {
        if (header.Number != number || header.Self != self || header.ClusterChecksum != GetClusterChecksum(cluster))
            throw new StorageCorruptionException(
                GetSegmentPath(number), 0,
                $"it is {DescribeSegment(header.Number, header.Self, header.ClusterChecksum)}, "
                + $"not {DescribeSegment(number, self, GetClusterChecksum(cluster))}");
    }

    private static string DescribeSegment(ulong number, NodeId node, uint clusterChecksum) =>
        $"segment {number} of {node} in the cluster with checksum 0x{clusterChecksum:x8}";

    private (SegmentHeader, SegmentEnd) ReadSegment(ulong number, LogBuilder log, ulong sequence, bool isLast)
    {
        using var segment = OpenSegment(number);
        if (isLast && segment.IsMarkedComplete)
            throw new StorageCorruptionException(
                GetSegmentPath(number + 1), 0, $"it is missing or empty, but segment {number} is marked as followed by it");

        var path    = GetSegmentPath(number);
        var isFirst = true;
        var onDamage = Tolerates is ToleratedDamage.CoveredEntries ? SkipDamage : (Action<StorageCorruptionException>?)null;
        return (segment.Header, new SegmentReader(segment, isLast).Read(sequence, AddRecord, onDamage));

        void AddRecord(LogRecord record, long frameOffset)
        {
            var error = (isFirst, record) switch
            {
                (true, LogRecord.Checkpoint checkpoint) => log.BeginSegment(number, checkpoint.Summary),
                (false, LogRecord.Change change)        => log.AddChange(change),
                (true, _)                               => "a segment begins with a change instead of a checkpoint",
                _                                       => "a checkpoint that is not the first record of its segment",
            };
            isFirst = false;
            if (error is not null) throw new StorageCorruptionException(path, frameOffset, error);
        }

        void SkipDamage(StorageCorruptionException damage)
        {
            isFirst = false;
            log.SkipDamage(damage);
        }
    }

    private void CheckLog(ulong firstSegment, LogBuilder log)
    {
        if (log.MissingEntries.Case is ValueTuple<LogIndex, LogIndex> missing)
            throw new StorageCorruptionException(
                GetSegmentPath(firstSegment - 1), 0, $"it is missing, with the entries {missing.Item1} to {missing.Item2}");
        if (log.FindError() is { } error) throw new StorageCorruptionException(GetSegmentPath(firstSegment), 0, error);
    }

    private Seq<string> FindObsoleteFiles(Seq<ulong> segments, ulong snapshotNumber) => names.Filter(name =>
        StorageFileNames.IsUnfinished(name)
        || StorageFileNames.ParseSegmentNumber(name).Exists(number => number < segments[0])
        || StorageFileNames.ParseSnapshotNumber(name).Exists(number => number != snapshotNumber)).Strict();

    /// <summary>Returns whether a file may exist in a directory in which no storage was created yet.</summary>
    private bool IsIgnorableBeforeCreation(string name) =>
        StorageFileNames.IsIgnored(name) || StorageFileNames.IsUnfinished(name)
        || (name == StorageFileNames.ForSegment(1) && HasOnlyHeader(ReadFile(name)));

    private static bool HasOnlyHeader(ReadOnlySpan<byte> segment) =>
        segment.Length >= SegmentHeader.SectorSize && !segment[SegmentHeader.SectorSize..].ContainsAnyExcept((byte)0);
}
