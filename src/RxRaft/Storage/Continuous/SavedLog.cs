using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Storage;

/// <summary>The snapshot of a base backup, and all entries that follow it in its chain. It reads them lazily. Not thread-safe.</summary>
internal sealed class SavedLog : IDisposable
{
    private readonly FileStream file;

    private SavedLog(BackupChain chain, FileStream file, BackupReader reader) => (Chain, this.file, Base) = (chain, file, reader);

    public BackupChain Chain { get; }

    public BackupReader Base { get; }

    /// <summary>How far the base has been read, in bytes.</summary>
    public long Position => file.Position;

    /// <param name="onProgress">Receives the number of bytes of the base that were checked so far.</param>
    /// <exception cref="InvalidBackupException">The base is missing, incomplete, damaged or too new.</exception>
    public static SavedLog Open(BackupChain chain, BaseBackup backup, Action<long> onProgress)
    {
        var file = BackupFile.Open(backup.Path);
        try
        {
            return new(chain, file, new(file, backup.Path, onProgress));
        }
        catch (Exception)
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Reads the entries. An item has either entries, or a time before which no later entry was acknowledged.</summary>
    /// <exception cref="InvalidBackupException">The next entries are missing or damaged.</exception>
    public IEnumerable<(LogEntries Entries, DateTimeOffset? ConfirmedAt)> Read()
    {
        var last = Base.Snapshot.LastIncluded;
        foreach (var entries in Base.ReadEntries())
        {
            last = entries[entries.Count - 1].Position;
            yield return (entries, null);
        }

        if (!Base.Start.MayBeStale) yield return (default, BackupTimes.Truncate(Base.Start.CreatedAt));

        foreach (var block in Chain.ReadBlocks(last.Index))
        {
            if (block.Last.Index < last.Index) continue;

            var entries = GetEntriesAfter(last, block);
            last = block.Last;
            yield return (entries, block.ConfirmedAt);
        }
    }

    /// <inheritdoc cref="Read" path="/exception"/>
    public IEnumerable<LogEntry> ReadEntries() => Read().SelectMany(item => (IEnumerable<LogEntry>)item.Entries);

    /// <summary>Reads the entries up to an index, inclusive, and nothing after them.</summary>
    public IEnumerable<LogEntries> ReadUpTo(LogIndex last)
    {
        var remaining = last.Value - Base.Snapshot.LastIncluded.Index.Value;
        using var items = Read().GetEnumerator();
        while (remaining > 0 && items.MoveNext())
        {
            var entries = items.Current.Entries;
            var count = (int)Math.Min(remaining, (ulong)entries.Count);
            remaining -= (ulong)count;
            if (count > 0) yield return entries.Slice(0, count);
        }
    }

    /// <summary>Whether the snapshot is known to be at or before a point.</summary>
    public bool BeginsBefore(BackupPoint point) => point switch
    {
        BackupPoint.Latest => true,
        BackupPoint.AtIndex(var index) => Base.Snapshot.LastIncluded.Index <= index && index > LogIndex.Zero,
        BackupPoint.AtTime(var time) => FindFirstTime() <= time,
    };

    /// <summary>Returns the first time that is known to be after the snapshot, which stores only the time of its last command.</summary>
    /// <remarks>A restored cluster does not have the times before its restore: the old cluster may have continued then.</remarks>
    public DateTimeOffset FindFirstTime()
    {
        DateTimeOffset? first = null;
        foreach (var entry in Base.ReadEntries().SelectMany(entries => (IEnumerable<LogEntry>)entries))
        {
            var isRestore = entry.Payload is Payload.Configure(var members) && members.Metadata.RestoreIndex == entry.Index;
            first = isRestore ? null : first ?? BackupTimes.Find(entry);
        }

        return first ?? BackupTimes.Truncate(Base.Start.CreatedAt);
    }

    /// <summary>Returns the entry of a point for which <see cref="BeginsBefore"/> holds; null if the log ends before it.</summary>
    /// <inheritdoc cref="Read" path="/exception"/>
    public LogPosition? Find(BackupPoint point) => point switch
    {
        BackupPoint.Latest => FindLast(upTo: new(ulong.MaxValue)),
        BackupPoint.AtIndex(var index) => FindLast(upTo: index) is var last && last.Index == index ? last : null,
        BackupPoint.AtTime(var time) => FindLastCommand(time),
    };

    public void Dispose() => file.Dispose();

    private LogPosition FindLast(LogIndex upTo) =>
        ReadUpTo(upTo).Aggregate(Base.Snapshot.LastIncluded, (_, entries) => entries[entries.Count - 1].Position);

    /// <remarks>
    /// Other entries have no time, so an upgrade that follows the last command is left out. A command gets its time before it is
    /// committed, and from another clock than a confirmation. So only a later command ends the search.
    /// </remarks>
    private LogPosition? FindLastCommand(DateTimeOffset time)
    {
        var (found, last) = (Base.Snapshot.LastIncluded, Base.Snapshot.LastIncluded);
        var isCovered = false;
        try
        {
            foreach (var (entries, confirmedAt) in Read())
            {
                if (confirmedAt <= time && found.Index == LogIndex.Zero) found = last;      // a new cluster has no command yet
                isCovered |= confirmedAt >= time;
                for (var i = 0; i < entries.RunCount; i++)
                {
                    var run = entries.GetRun(i);
                    if (BackupTimes.Find(run.First) > time) return found;

                    isCovered |= BackupTimes.Find(run.First) == time;
                    last = run.Last;
                    if (run.First.Payload is Payload.Command) found = last;
                }
            }
        }
        catch (InvalidBackupException) when (isCovered)
        {
            // The damage is after that time.
        }

        return isCovered ? found : null;
    }

    /// <param name="block">It ends at or after that entry.</param>
    private LogEntries GetEntriesAfter(LogPosition last, EntryBlock block)
    {
        var (start, advice) = (block.Start.Entry, "rxraft verify shows what can be restored");
        if (start.Index > last.Index)
            throw new InvalidBackupException(
                Chain.Path, $"lacks the entries {last.Index.Next.Value} to {start.Index.Value}, as a file is damaged or gone: {advice}");

        var entries = block.DecodeEntries(Chain.Path);
        var known = (int)(last.Index.Value - start.Index.Value);
        if ((known == 0 ? start : entries[known - 1].Position) != last)
            throw new InvalidBackupException(Chain.Path, $"has files of different histories at entry {last.Index.Value}: {advice}");

        return known == entries.Count ? default : entries.Slice(known, entries.Count - known);
    }
}
