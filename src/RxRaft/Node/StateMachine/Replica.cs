using System.IO;
using System.Linq;

namespace RxRaft;

/// <summary>The state machines of one node. It gives each entry to those that it is for. Not thread-safe.</summary>
/// <param name="requests">The clients that wait for results.</param>
/// <param name="all">The state machines of this program, if it has any.</param>
internal sealed class Replica(PendingRequests requests, params IMachineReplica[] all)
{
    /// <summary>In the order of <see cref="ClusterMetadata.ActiveMachines"/>.</summary>
    private IMachineReplica[] active = [];

    /// <summary>The same by their <see cref="SessionId.MachineNumber"/>, and null for a number that is not in use.</summary>
    private volatile IMachineReplica?[] byNumber = [];

    /// <summary>Those that are not active, or support a higher level.</summary>
    private IMachineReplica[] upgradable = [];

    /// <summary>Why nothing is applied any more; null while the state machines run.</summary>
    private Input.ApplyStopped? stopped;

    private LogIndex lastIndex;
    private int firstWithTimers;
    private bool isDryRunDue, isDryRunUrgent;

    /// <summary>Null in virtual time, where no process ends within a command.</summary>
    public CrashGuard? Crashes { get; init; }

    /// <summary>Whether an entry or a snapshot could not be applied. Only <see cref="Restore"/> ends that.</summary>
    public bool HasStopped => stopped is not null;

    public LogIndex LastApplied => stopped?.LastApplied ?? lastIndex;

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
            stopped = ActivateFor(run.First) ?? (Crashes?.Watches(run) == true ? DispatchWatched(run, Crashes) : Dispatch(run));
            lastIndex += run.Count;
            if (run.First.Payload is Payload.CheckState) (statesToCheck, isDryRunUrgent) = (Copy(), true);
        }

        Seq<Input> failedCommands = [];
        foreach (var machine in active)
            if (machine.EndBatch() is { IsEmpty: false } failed) failedCommands = failedCommands.ConcatStrict(failed);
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

        lastIndex = snapshot.LastIncluded.Index;
        foreach (var machine in all) machine.Publish(snapshot);
        var report = dropped.Map(Input (results) => ApplyReports.ForDroppedResults(LastApplied, results, wereRead: true));
        return report.ToSeq().Add(new Input.Applied(LastApplied));
    }

    /// <summary>Queues a dry run if a state whose level could rise has changed since the last call.</summary>
    public void OfferUpgrades(UpgradeDryRuns dryRuns)
    {
        if (isDryRunDue && !HasStopped) dryRuns.Enqueue(lastIndex, System.Array.ConvertAll(upgradable, CaptureUpgrade), isDryRunUrgent);
        (isDryRunDue, isDryRunUrgent) = (false, false);
    }

    /// <summary>Applies nothing any more, because a state is known to be wrong.</summary>
    public void Stop(Input.ApplyStopped reason) => stopped = reason;

    /// <inheritdoc cref="Stop(Input.ApplyStopped)"/>
    public Input.ApplyStopped Stop(string problem) => stopped ??= new(lastIndex, problem);

    /// <inheritdoc cref="IMachineReplica.AddWakeUps"/>
    public IObservable<StateMachineWorkItem> AddWakeUps(IObservable<StateMachineWorkItem> work) =>
        all.Aggregate(work, (items, machine) => machine.AddWakeUps(items));

    /// <summary>Fires the timers that are due. The leader takes one batch at a time, so the state machines take turns.</summary>
    public void CheckTimers(bool isWakeUp)
    {
        var machines = active;
        for (var i = 0; i < machines.Length; i++)
            machines[(firstWithTimers + i) % machines.Length].CheckTimers(isWakeUp, isApplying: !HasStopped);
    }

    /// <inheritdoc cref="IMachineReplica.End"/>
    public void End(Exception? reason)
    {
        foreach (var machine in all) machine.End(reason);
    }

    private StateUpgrade CaptureUpgrade(IMachineReplica machine) => machine.CaptureUpgrade() with { IsActive = active.Contains(machine) };

    private Input.ApplyStopped? DispatchWatched(EntryRun run, CrashGuard guard)
    {
        for (var offset = 0; offset < run.Count; offset++)
        {
            var single = run.Slice(offset, 1);
            if (guard.Begin(single.First) is { } refusal) return refusal;

            var failure = Dispatch(single);
            guard.End(single.First.Index);
            if (failure is not null) return failure;
        }

        return null;
    }

    private Input.ApplyStopped? Dispatch(EntryRun run)
    {
        var target = run.First.Payload.MachineNumber;
        if (target.IsNone) return ApplyToAll(run);

        var number = (int)target;
        if (number >= byNumber.Length)
            throw new InvariantViolationException($"the entry at {run.First.Index} is for an active state machine");
        if (byNumber[number] is { } owner) return ApplyToOwner(run, owner);

        // A node may ask for a session before it learns from the first entry that the main state machine is not active.
        foreach (var machine in all) machine.Skip(run);
        requests.Answer((RequestId)run.First.Payload.RequestId, new RequestOutcome.Unknown());
        return null;
    }

    private Input.ApplyStopped? ApplyToOwner(EntryRun run, IMachineReplica owner)
    {
        if (owner.Apply(run, HasLostLease(run.First.Payload)) is { } failure) return failure;

        var isFromTimer = run.First.Payload is Payload.Command { Request.HasSession: false };
        if (isFromTimer) firstWithTimers = System.Array.IndexOf(active, owner) + 1;
        foreach (var machine in upgradable) isDryRunDue |= machine == owner;
        foreach (var machine in all)
            if (machine != owner) machine.Skip(run);
        return null;
    }

    /// <remarks>All state machines have reached the entry before this one, so every node comes to the same result.</remarks>
    private bool HasLostLease(Payload payload)
    {
        if (payload is not Payload.Command { Fences: { } fences }) return false;

        foreach (var fence in fences)
            if (!fence.IsOfLeader() && !IsGranted(fence)) return true;
        return false;
    }

    private bool IsGranted(Fence fence) => active.Any(machine => machine.MachineName == fence.Machine && machine.HoldsLease(fence));

    private Input.ApplyStopped? ApplyToAll(EntryRun run)
    {
        isDryRunDue |= upgradable is not [];
        foreach (var machine in all)
            if (machine.Apply(run) is { } failure) return failure;
        return null;
    }

    /// <remarks>A log that does not begin with a configuration has the default: only the main state machine, at level 1.</remarks>
    private Input.ApplyStopped? ActivateFor(LogEntry entry) =>
        entry.Payload is Payload.Configure(var configuration) ? Activate(configuration.Metadata)
        : lastIndex == LogIndex.Zero ? Activate(ClusterMetadata.Empty)
        : null;

    /// <returns>Null if this program has all active state machines.</returns>
    private Input.ApplyStopped? Activate(ClusterMetadata metadata)
    {
        var found = new IMachineReplica?[1 + metadata.StateMachines.Count];
        foreach (var (name, _) in metadata.ActiveMachines)
        {
            if (all.FirstOrDefault(machine => machine.MachineName == name) is not { } known)
                return ApplyReports.ForMissingMachine(name, LastApplied);
            found[(int)metadata.FindMachineNumber(name)] = known;
        }

        if (byNumber.Where((machine, number) => machine is not null && machine != found.ElementAtOrDefault(number)).Any())
            throw new InvariantViolationException("an active state machine keeps its number for ever");

        byNumber = found;
        active = [.. found.OfType<IMachineReplica>()];

        // After the last upgrade, a dry run of nothing ends the alarm of a node that was behind, and has tried old data.
        var wasUpgradable = upgradable is not [];
        upgradable = [.. all.Where(machine => machine.MaxFeatureLevel > metadata.GetFeatureLevel(machine.MachineName))];
        isDryRunDue |= wasUpgradable || upgradable is not [];
        return null;
    }

    private Option<DroppedResults> RestoreSections(Snapshot snapshot, Stream bytes)
    {
        Option<DroppedResults> dropped = None;
        var sections = SnapshotSections.Split(bytes.AsLazySequence(), active.Length);
        for (var i = 0; i < active.Length; i++) dropped |= active[i].Restore(snapshot, sections[i]);

        // Only commands and timers advance the clocks, so they begin with the first active state machine.
        var clocks = active is [var first, ..] ? first.Context : default;
        foreach (var machine in all.Except(active)) machine.RestoreInitial(snapshot, clocks);
        return dropped;
    }
}
