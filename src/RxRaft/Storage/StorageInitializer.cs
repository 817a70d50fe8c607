namespace RxRaft.Storage;

/// <summary>Prepares a directory for writing: creates the storage, or removes what a crash has left behind.</summary>
/// <param name="deleteObsolete">Deletes a file that does no harm if it stays.</param>
internal sealed class StorageInitializer(
    IFileSystem files, ClusterName cluster, NodeId self, SegmentAllocator segmentAllocator, Action<string> deleteObsolete)
{
    /// <summary>Returns the contents of the storage, all of them durable, and the segment to write to.</summary>
    public (StorageContents Contents, LogSegment ActiveSegment) OpenOrCreate(bool allowOldCopy)
    {
        var isNew = new StorageReader(files, cluster, self).IsNew();
        if (isNew) CreateFiles();

        var contents = new StorageReader(files, cluster, self) { Tolerates = ToleratedDamage.Snapshot }.Read();
        if (!allowOldCopy && RestoredStorage.IsOldCopy(contents.State, self))
            throw new StorageUnusableException(files.Directory,
                $"another node has proved that it is an old copy, which may lack votes and acknowledged writes. Remove {self} from the "
                + "cluster, empty the directory, and add the node again; without a quorum, use 'rxraft recover', or the storage option "
                + $"{nameof(FileStorageOptions.AllowOldCopy)} and TrustStorageAsync");

        return Repair(contents with { RecoveryReport = contents.RecoveryReport with { IsNew = isNew } });
    }

    /// <summary>Makes the contents that were just read durable, and opens the segment to write to.</summary>
    public (StorageContents Contents, LogSegment ActiveSegment) Repair(StorageContents contents)
    {
        var header = contents.ActiveHeader;
        var active = new LogSegment(header, files.Open(StorageFileNames.ForSegment(header.Number)));
        try
        {
            RepairTail(contents.ActiveEnd, active.File);
            foreach (var name in FindSegmentsAfter(header.Number)) DeleteFiles(Seq1(name));

            var unneeded = toSeq(contents.RecoveryReport.RemovedFiles);
            foreach (var name in unneeded.Filter(MayStay)) deleteObsolete(name);
            DeleteFiles(unneeded.Filter(name => !MayStay(name)));
            return (contents, active);
        }
        catch (Exception)
        {
            active.File.Dispose();
            throw;
        }
    }

    /// <summary>Whether the name of an unneeded file is never used again. That of an unfinished segment is.</summary>
    private static bool MayStay(string name) =>
        StorageFileNames.ParseAnySnapshotNumber(name).IsSome || StorageFileNames.ParseSegmentNumber(name).IsSome;

    /// <summary>Creates the first segment and the identity file. The identity comes last: without it nothing was ever written.</summary>
    private void CreateFiles()
    {
        DeleteFiles(files.GetFileNames()
            .Filter(name => StorageFileNames.IsUnfinished(name) || name == StorageFileNames.ForSegment(1)).Strict());
        segmentAllocator.CreateSegment(number: 1).File.Dispose();
        WriteIdentity();
    }

    private void WriteIdentity()
    {
        const string UnfinishedIdentity = StorageFileNames.Identity + StorageFileNames.UnfinishedSuffix;
        var identity = new ByteWriter();
        StorageIdentity.Write(identity, cluster, self);
        using (var file = files.Create(UnfinishedIdentity))
        {
            file.Write(identity.Written, 0);
            file.Sync();
        }

        files.Rename(UnfinishedIdentity, StorageFileNames.Identity);
    }

    /// <summary>Overwrites a torn tail with zeros, and writes the last frame again.</summary>
    /// <remarks>
    /// The last frame could be read. But if an earlier process was killed, or its fsync failed, the frame may exist only in
    /// the page cache, and may count as written there. Then an fsync alone would not write it.
    /// </remarks>
    private static void RepairTail(SegmentEnd end, IFile active)
    {
        if (end.LastFrameLength > 0)
        {
            var lastFrame = new byte[end.LastFrameLength];
            active.Read(lastFrame, end.Offset - end.LastFrameLength);
            active.Write(lastFrame, end.Offset - end.LastFrameLength);
        }

        if (end.TornLength > 0) active.Write(new byte[end.TornLength], end.Offset);
        active.Sync();
    }

    /// <summary>Returns the unused segments that were created ahead, the last one first.</summary>
    /// <remarks>
    /// They are deleted in this order, because recovery ignores segments before a gap. They are not reused: if an earlier
    /// process failed to clear a torn tail, they may be zeros only in the page cache.
    /// </remarks>
    private Seq<string> FindSegmentsAfter(ulong activeNumber) =>
        files.GetFileNames().Filter(name => StorageFileNames.ParseSegmentNumber(name).Exists(number => number > activeNumber))
            .Rev().Strict();

    /// <summary>Deletes files. Afterwards the names of all remaining files are durable.</summary>
    private void DeleteFiles(Seq<string> names)
    {
        foreach (var name in names) files.Delete(name);
        files.SyncDirectory();
    }
}
