using System.Buffers;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Applies the entries of a backup to one state machine, as a node would, one at a time. Not thread-safe.</summary>
internal sealed class LogReplay<TState> : IDisposable
{
    private readonly RaftStateMachine<TState> stateMachine;
    private readonly Func<Fence, LogIndex, bool> isGranted;
    private readonly IEnumerator<LogEntry> entries;
    private int? number;

    /// <summary>Reads the snapshot. Throws if the state machine cannot.</summary>
    /// <param name="isGranted">Says whether another state machine grants a lease just before an entry.</param>
    public LogReplay(RaftStateMachine<TState> stateMachine, SavedLog log, Func<Fence, LogIndex, bool> isGranted)
    {
        (this.stateMachine, this.isGranted) = (stateMachine, isGranted);
        var snapshot = log.Base.Snapshot;
        Current = ReadSnapshot(log.Base).ToBuilder(snapshot, stateMachine.ProtocolName);
        Position = snapshot.LastIncluded;
        Configure(snapshot.Configuration.Metadata);
        entries = log.ReadEntries().GetEnumerator();
    }

    /// <summary>The replicated state after the last entry.</summary>
    public ReplicatedStateBuilder<TState> Current { get; }

    /// <summary>That of the last entry, or of the snapshot.</summary>
    public LogPosition Position { get; private set; }

    /// <summary>That of the last configuration.</summary>
    public ClusterMetadata Metadata { get; private set; } = ClusterMetadata.Empty;

    /// <summary>The last entry, also if it could not be applied.</summary>
    public LogEntry Entry => entries.Current;

    /// <summary>Whether the state machine is active in the cluster.</summary>
    public bool IsActive => number is not null;

    /// <summary>Whether the last entry is a command of this state machine.</summary>
    public bool IsOwnCommand => Entry.Payload is Payload.Command command && command.Request.Session.MachineNumber == number;

    /// <summary>Null unless the last entry is a command with an outcome.</summary>
    public RequestOutcome<RaftResult>? Outcome { get; private set; }

    /// <summary>The command of the last entry; null if it has none, or was a duplicate or rejected, or has thrown.</summary>
    public AppliedCommand? AppliedCommand
    {
        get
        {
            if (Current.LastCommand != Position.Index || Outcome is not RequestOutcome<RaftResult>.Applied(var result)) return null;

            var command = (Payload.Command)Entry.Payload;
            var bytes = command.Timer == TimerKind.None ? command.Bytes : Current.LastTimerCommand;
            return new(Position.Index, bytes, result, Current.WallClock.UtcTicks);
        }
    }

    /// <summary>Applies the next entry, or passes it if it is for another state machine. Throws where a node would stop.</summary>
    /// <returns>False at the end of the backup.</returns>
    public bool MoveNext()
    {
        if (!entries.MoveNext()) return false;

        (Position, Outcome) = (Entry.Position, null);
        if (Entry.Payload is Payload.Configure(var configuration))
        {
            using var culture = InvariantScope.EnterAt(configuration.Metadata.LibraryLevel);
            Configure(configuration.Metadata);
            stateMachine.Apply(Current, Entry);
        }
        else if (Entry.Payload.MachineNumber is { IsSome: true } target && (int)target != number)
        {
            Current.Skip(new(Entry));
        }
        else
        {
            Outcome = stateMachine.Apply(Current, Entry, HasLostLease()).Case as RequestOutcome<RaftResult>;
        }

        return true;
    }

    /// <summary>Returns an immutable copy of the current state, to compare it with a digest.</summary>
    public StateCopy<TState> Copy() => new(stateMachine, Current.ReplicatedState, maxVerifiedBytes: null);

    public void Dispose() => entries.Dispose();

    private void Configure(ClusterMetadata metadata) =>
        (Metadata, number) = (metadata, metadata.FindMachineNumber(stateMachine.ProtocolName).Case as int?);

    private bool HasLostLease() => Entry.Payload is Payload.Command { Fences: { } fences }
        && fences.Any(fence => !fence.IsOfLeader() && !isGranted(fence, Entry.Index));

    private ReplicatedState<TState> ReadSnapshot(BackupReader backup)
    {
        var snapshot = backup.Snapshot;
        if (snapshot.Size == 0) return ReplicatedState.CreateInactive(stateMachine, snapshot, clocks: default);

        var names = snapshot.Configuration.Metadata.ActiveMachines.Select(active => active.Name).ToList();
        var sections = SnapshotSections.Split(backup.SnapshotBytes, names.Count);
        if (names.IndexOf(stateMachine.ProtocolName) is >= 0 and var own)
            return ReplicatedStateFormat.Read(stateMachine, sections[own], out _);

        // It became active later. All sections have the same clocks.
        var bytes = new SequenceReader<byte>(sections[0]);
        return ReplicatedState.CreateInactive(stateMachine, snapshot, ReplicatedStateFormat.ReadHeader(ref bytes));
    }
}
