using System.Collections.Generic;

namespace RxRaft.Storage;

/// <summary>What a storage found when it was opened.</summary>
/// <param name="IsNew">Whether the directory was empty and the storage was created.</param>
/// <param name="SegmentCount">The number of log segments that were read.</param>
/// <param name="ChangeCount">The number of complete changes in them.</param>
/// <param name="EntryCount">The number of entries in those changes, including entries that later changes or snapshots removed.</param>
/// <param name="TornTail">The end of a write that a crash interrupted, if there was one. It was removed.</param>
/// <param name="RemovedFiles">The names of the files that were left behind and not needed. One that is in use is deleted later.</param>
[Experimental("RXRAFT001")]
public sealed record StorageRecoveryReport(
    bool IsNew, int SegmentCount, long ChangeCount, long EntryCount, Option<TornTail> TornTail, IReadOnlyList<string> RemovedFiles);

/// <summary>The end of a log that a crash interrupted: a write that was never reported as durable.</summary>
/// <param name="File">The path of the file.</param>
/// <param name="Offset">The offset of the first removed byte.</param>
/// <param name="Length">The number of bytes from there to the last byte that had been written.</param>
[Experimental("RXRAFT001")]
public sealed record TornTail(string File, long Offset, long Length);
