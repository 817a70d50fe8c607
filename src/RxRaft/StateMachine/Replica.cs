using System.IO;
using System.Linq;

namespace RxRaft;

/// <summary>The state machines of one node. It gives each entry to those that it is for. Not thread-safe.</summary>
/// <param name="all">The main state machine, and then the parts of this program.</param>
internal sealed class Replica(params IEntryApplier[] all)
{
    /// <summary>The main state machine and the active parts, by their <see cref="SessionId.PartNumber"/>.</summary>
    private volatile IEntryApplier[] active = [all[0]];

    /// <summary>Why nothing is applied any more; null while the state machines run.</summary>
    private Input.ApplyStopped? stopped;

    private int firstWithTimers;

    /// <summary>Whether the main state machine is <see cref="NoStateMachine"/>. Before the first part, snapshots were empty.</summary>
    public bool HasOnlyParts { get; init; }

    /// <summary>Whether an entry or a snapshot could not be applied. Only <see cref="Restore"/> ends that.</summary>
    public bool HasStopped => stopped is not null;

    private LogIndex LastApplied => stopped?.LastApplied ?? all[0].Context.Index;

    /// <summary>Returns immutable copies of the active state machines, in the order of their sections in a snapshot.</summary>
    public IStateCopy[] Copy() => System.Array.ConvertAll(active, machine => machine.Copy());

    /// <summary>Applies entries, up to the first one that cannot be applied.</summary>
    /// <returns>
    /// How far it came, as <see cref="Input.Applied"/> or <see cref="Input.ApplyStopped"/>; the commands for which a state machine has
    /// thrown; and the states that the nodes must compare, or null if no entry asks for that.
    /// </returns>
    public (Input Progress, Seq<Input> FailedCommands, IStateCopy[]? StatesToCheck) Apply(LogEntries entries)
    {
        IStateCopy[]? statesToCheck = null;
        for (var i = 0; i < entries.RunCount && !HasStopped; i++)
        {
            var run = entries.GetRun(i);
            var owner = run.First.Payload.PartNumber;
            stopped = owner.IsSome ? ApplyToOwner(run, (int)owner) : ApplyToAll(run);
            if (run.First.Payload is Payload.CheckState) statesToCheck = Copy();
        }

        Seq<Input> failedCommands = [];
        foreach (var machine in active)
            if (machine.EndBatch() is { IsEmpty: false } failed) failedCommands += failed;
        return (stopped ?? (Input)new Input.Applied(LastApplied), failedCommands, statesToCheck);
    }

    /// <summary>Replaces all states with those of a snapshot, and closes its stream.</summary>
    /// <returns>
    /// <see cref="Input.Applied"/>, after a report if results were dropped; or <see cref="Input.ApplyStopped"/> if it cannot be read.
    /// </returns>
    public Seq<Input> Restore(Snapshot snapshot, Stream bytes)
    {
        using var stream = bytes;
        var before = LastApplied;
        Option<DroppedResults> dropped = None;
        try
        {
            stopped = Activate(snapshot.Configuration.Metadata);
            if (!HasStopped) dropped = RestoreSections(snapshot, stream);
        }
        catch (Exception failure) when (failure is not InvariantViolationException)
        {
            stopped = ApplyReports.ForSnapshot(snapshot, before, failure);
        }

        if (stopped is not null) return Seq1<Input>(stopped);

        foreach (var machine in all) machine.Publish(snapshot);
        var report = dropped.Map(Input (results) => ApplyReports.ForDroppedResults(LastApplied, results, wereRead: true));
        return report.ToSeq().Add(new Input.Applied(LastApplied));
    }

    /// <inheritdoc cref="IEntryApplier.AddWakeUps"/>
    public IObservable<StateMachineWorkItem> AddWakeUps(IObservable<StateMachineWorkItem> work) =>
        all.Aggregate(work, (items, machine) => machine.AddWakeUps(items));

    /// <summary>Fires the timers that are due. The leader takes one batch at a time, so the state machines take turns.</summary>
    public void CheckTimers(bool isWakeUp)
    {
        var machines = active;
        for (var i = 0; i < machines.Length; i++)
            machines[(firstWithTimers + i) % machines.Length].CheckTimers(isWakeUp, isApplying: !HasStopped);
    }

    /// <summary>Returns a command as text, while it is being applied. Thread-safe.</summary>
    public string FormatCommand(Payload.Command command) =>
        active.ElementAtOrDefault(command.Request.Session.PartNumber)?.FormatCommand(command.Bytes) ?? "of a new part";

    /// <inheritdoc cref="IEntryApplier.End"/>
    public void End(Exception? reason)
    {
        foreach (var machine in all) machine.End(reason);
    }

    private Input.ApplyStopped? ApplyToOwner(EntryRun run, int number)
    {
        if (number >= active.Length) throw new InvariantViolationException($"the entry at {run.First.Index} is for an active part");

        var owner = active[number];
        if (owner.Apply(run) is { } failure) return failure;

        var isFromTimer = run.First.Payload is Payload.Command { Request.HasSession: false };
        if (isFromTimer) firstWithTimers = number + 1;
        foreach (var machine in all)
            if (machine != owner) machine.Skip(run);
        return null;
    }

    private Input.ApplyStopped? ApplyToAll(EntryRun run)
    {
        if (run.First.Payload is Payload.Configure(var configuration) && Activate(configuration.Metadata) is { } missing) return missing;

        foreach (var machine in all)
            if (machine.Apply(run) is { } failure) return failure;
        return null;
    }

    /// <returns>Null if this program has all active parts.</returns>
    private Input.ApplyStopped? Activate(ClusterMetadata metadata)
    {
        if (metadata.HasOnlyParts && !HasOnlyParts) return ApplyReports.ForNewMainStateMachine(LastApplied);

        var found = new IEntryApplier[1 + metadata.Parts.Count];
        found[0] = all[0];
        for (var number = 1; number < found.Length; number++)
        {
            var name = metadata.Parts[number - 1].Name;
            if (all.FirstOrDefault(machine => machine.Part == name) is not { } part) return ApplyReports.ForMissingPart(name, LastApplied);
            found[number] = part;
        }

        if (!found.AsSpan().StartsWith(active)) throw new InvariantViolationException("an active part keeps its number for ever");
        active = found;
        return null;
    }

    private Option<DroppedResults> RestoreSections(Snapshot snapshot, Stream bytes)
    {
        Option<DroppedResults> dropped = None;
        var stored = HasOnlyParts && bytes.Length == 0 ? [] : active;
        var sections = SnapshotSections.Split(bytes.AsLazySequence(), active.Length);
        for (var i = 0; i < stored.Length; i++) dropped |= stored[i].Restore(snapshot, sections[i]);
        foreach (var machine in all.Except(stored)) machine.RestoreInitial(snapshot, clocks: all[0].Context);
        return dropped;
    }
}
