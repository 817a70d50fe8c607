using System.Buffers;
using System.IO;

namespace RxRaft.Testing;

/// <summary>The data of one state machine in a backup.</summary>
internal sealed class BackedUpStateMachine
{
    private readonly RaftLog log;
    private readonly ReadOnlySequence<byte> snapshot;
    private readonly string machineName;
    private readonly int number;

    /// <param name="file">Must stay open while this object is used.</param>
    /// <exception cref="InvalidBackupException">The file is not a backup of this state machine.</exception>
    public BackedUpStateMachine(Stream file, string path, string machineName)
    {
        this.machineName = machineName;
        var contents = BackupFile.Read(file, path, onProgress: _ => { });
        (log, Digest) = (contents.Log, contents.ReplayDigest);
        var start = file.Position;
        snapshot = file.AsLazySequence().Slice(start, log.Snapshot.Size);
        number = log.Configuration.Metadata.FindMachineNumber(machineName).Case as int?
            ?? throw new InvalidBackupException(
                path, $"has no data of {StateMachineLevel.Describe(machineName)}: take a backup after its first use");
    }

    /// <inheritdoc cref="BackupContents.ReplayDigest"/>
    public StateDigest? Digest { get; }

    public RecordedContract? Contract => log.Configuration.Metadata.FindContract(machineName);

    public int FeatureLevel => log.Configuration.Metadata.GetFeatureLevel(machineName);

    /// <summary>The entries after the snapshot, of all state machines.</summary>
    public LogEntries Entries => log.EntriesAfter(log.Snapshot.LastIncluded.Index);

    /// <summary>Whether an entry is for this state machine, or for all.</summary>
    public bool Concerns(LogEntry entry) => entry.Payload.MachineNumber.IfNone(number) == number;

    /// <summary>Returns the state before the first of the <see cref="Entries"/>. Throws if this version cannot read it.</summary>
    public ReplicatedStateBuilder<TState> Restore<TState>(IStateMachine<TState> version) =>
        ReadSnapshot(version).ToBuilder(log.Snapshot, machineName);

    private ReplicatedState<TState> ReadSnapshot<TState>(IStateMachine<TState> version)
    {
        if (snapshot.IsEmpty) return ReplicatedState.CreateInactive(version, log.Snapshot, clocks: default);

        var (section, isOwn) = FindSection();
        if (isOwn) return ReplicatedStateFormat.Read(version, section, out _);

        var bytes = new SequenceReader<byte>(section);
        var clocks = ReplicatedStateFormat.ReadHeader(ref bytes);
        return ReplicatedState.CreateInactive(version, log.Snapshot, clocks);
    }

    /// <summary>Returns the section of this state machine. If it became active later, any other one: all have the same clocks.</summary>
    private (ReadOnlySequence<byte> Section, bool IsOwn) FindSection()
    {
        var names = log.Snapshot.Configuration.Metadata.ActiveMachines.Select(active => active.Name).ToList();
        var sections = SnapshotSections.Split(snapshot, names.Count);
        return names.Contains(machineName) ? (sections[names.IndexOf(machineName)], true) : (sections[0], false);
    }
}
