using System.Collections.Generic;
using System.IO;

namespace RxRaft;

/// <summary>Turns the replay of a backup into the steps of a history.</summary>
/// <param name="leaseMachines">See <see cref="LeaseReplays"/>.</param>
internal sealed class HistoryReader<TState>(RaftStateMachine<TState> stateMachine, string path, RaftStateMachine[] leaseMachines)
{
    /// <param name="start">Null for the oldest state of the latest cluster.</param>
    public IEnumerable<HistoryStep<TState>> Read(BackupPoint? start)
    {
        var directory = BackupDirectory.Open(path);
        using var saved = start is null ? directory.OpenOldest() : directory.OpenAt(start, onProgress: _ => { }, readsOn: true);
        using var leases = new LeaseReplays(saved.Log, leaseMachines);
        using var replay = Restore(saved.Log, leases);
        var digest = saved.Log.Base.Digest;

        // The first entry of a cluster has its identity, and converts the initial state to its first level.
        var first = LogIndex.Max(saved.Entry.Index, LogIndex.Zero.Next);
        while (replay.Position.Index < first && MoveNext(replay, digest)) { }
        var before = replay.Current.State;
        yield return CreateStep(replay, before, command: null);

        for (; MoveNext(replay, digest); before = replay.Current.State)
        {
            var command = replay.AppliedCommand;
            var isUpgrade = replay.Entry.Payload is Payload.Configure && !SameValue.IsSameState(before, replay.Current.State);
            if (command is not null || isUpgrade) yield return CreateStep(replay, before, command);
        }

        if (!replay.IsActive)
            throw new InvalidBackupException(path, $"has no data of {StateMachineLevel.Describe(stateMachine.ProtocolName)}");
        if (directory.FindContinuation(saved.Log.Chain) is { } next)
            throw new InvalidBackupException(
                path, $"has a gap after entry {replay.Position.Index.Value}: for what follows, open {next.Path}, or pass a later start");
    }

    private HistoryStep<TState> CreateStep(LogReplay<TState> replay, TState before, AppliedCommand? command) => new(
        new(replay.Metadata.Identity, replay.Position), replay.Current.WallClock, before, replay.Current.State, command,
        stateMachine.CommandSerializer);

    private LogReplay<TState> Restore(SavedLog log, LeaseReplays leases)
    {
        try
        {
            return new(stateMachine, log, (fence, index) => leases.IsGranted(fence, index) ?? throw CreateUnknownLease(fence));
        }
        catch (Exception failure) when (failure is not IOException)
        {
            throw new InvalidBackupException(path, $"has a snapshot that this program cannot read: {failure.Message}", failure);
        }
    }

    private bool MoveNext(LogReplay<TState> replay, StateDigest? digest)
    {
        try
        {
            if (!replay.MoveNext()) return false;
        }
        catch (Exception failure) when (failure is not (InvalidBackupException or IOException))
        {
            throw new InvalidBackupException(
                path, $"has an entry that this program cannot apply, {replay.Position.Index.Value}: {failure.Message}", failure);
        }

        if (replay.Position == digest?.LastApplied && replay.Copy().DiffersFrom(digest.Find(stateMachine.ProtocolName)))
            throw new InvalidBackupException(
                path, $"had another state at entry {replay.Position.Index.Value} than this program computes, so the steps up to there are "
                + "wrong: a rule has changed without a feature level. Use the release that the cluster ran");

        return true;
    }

    private InvalidBackupException CreateUnknownLease(Fence fence) => new(
        path, $"has a command that depends on a lease of '{fence.Machine}': refer to the package of that state machine "
        + "(RxRaft.DistributedLock for locks, RxRaft.Coordination for workers and jobs), or pass your own to RaftHistory.Open");
}
