using System.Buffers;
using System.IO;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>The data of one state machine in a backup.</summary>
internal sealed class BackedUpPart
{
    private readonly RaftLog log;
    private readonly ReadOnlySequence<byte> snapshot;
    private readonly string part;
    private readonly int number;

    /// <param name="file">Must stay open while this object is used.</param>
    /// <exception cref="InvalidBackupException">The file is not a backup of this state machine.</exception>
    public BackedUpPart(Stream file, string path, string part)
    {
        this.part = part;
        log = BackupFile.Read(file, path, onProgress: _ => { }).Log;
        var start = file.Position;
        snapshot = file.AsLazySequence().Slice(start, log.Snapshot.Size);
        number = log.Configuration.Metadata.FindPartNumber(part).Case as int?
            ?? throw new InvalidBackupException(path, $"has no data of {PartLevel.Describe(part)}: take a backup after its first use");
        CommandCount = Entries.Count(entry => entry.Payload is Payload.Command && Concerns(entry));
    }

    public int CommandCount { get; }

    public int FeatureLevel => log.Configuration.Metadata.GetFeatureLevel(part);

    /// <summary>The entries after the snapshot, of all state machines.</summary>
    public LogEntries Entries => log.EntriesAfter(log.Snapshot.LastIncluded.Index);

    /// <summary>Whether an entry is for this state machine, or for all.</summary>
    public bool Concerns(LogEntry entry) => entry.Payload.PartNumber.IfNone(number) == number;

    /// <summary>Returns the state before the first of the <see cref="Entries"/>. Throws if this version cannot read it.</summary>
    public ReplicatedStateBuilder<TState, TResult> Restore<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> version)
    {
        if (snapshot.IsEmpty) return new(ReplicatedState.CreateInactive(version, log.Snapshot, clocks: default)) { Part = part };

        var (section, isOwn) = FindSection();
        if (isOwn) return new(ReplicatedStateFormat.Read(version, section, out _)) { Part = part };

        var bytes = new SequenceReader<byte>(section);
        var clocks = ReplicatedStateFormat.ReadHeader(ref bytes);
        return new(ReplicatedState.CreateInactive(version, log.Snapshot, clocks)) { Part = part };
    }

    /// <summary>Returns the section of this state machine. If it became active later, any other one: all have the same clocks.</summary>
    private (ReadOnlySequence<byte> Section, bool IsOwn) FindSection()
    {
        var names = log.Snapshot.Configuration.Metadata.ActiveParts.Select(active => active.Name).ToList();
        var sections = SnapshotSections.Split(snapshot, names.Count);
        return names.Contains(part) ? (sections[names.IndexOf(part)], true) : (sections[0], false);
    }
}
