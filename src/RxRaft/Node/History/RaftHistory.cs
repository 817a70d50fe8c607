using System.Collections.Generic;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Reads the past of a state machine from a backup, without a cluster.</summary>
public static class RaftHistory
{
    /// <summary>Replays a backup from its oldest state. After a restore, that is the oldest state of the restored cluster.</summary>
    /// <typeparam name="TState">The state of the state machine.</typeparam>
    /// <param name="stateMachine">It must support the feature levels in the backup. Its name selects its data.</param>
    /// <param name="path">A backup file, the directory of a continuous backup, or one chain in it. It is only read.</param>
    /// <param name="leaseMachines">Lease state machines of your own, if commands depend on them. Locks and workers are found.</param>
    /// <returns>
    /// First a step with the state at the start, and then one for each applied command. Duplicates, and commands that were rejected or have
    /// thrown, are left out. It completes at the end of the backup. It fails with a <see cref="RaftException"/> if the start does not
    /// exist, at a gap or damage, and where the state machine cannot continue.
    /// </returns>
    /// <exception cref="ArgumentException">A node would not start with the state machine.</exception>
    /// <remarks>
    /// Each subscription replays on the subscribing thread, until it is disposed. It keeps one state in memory, and reads the entries as
    /// they are needed. It runs no timer and no handler of an outbox.
    /// </remarks>
    public static IObservable<HistoryStep<TState>> Open<TState>(
        RaftStateMachine<TState> stateMachine, string path, params IEnumerable<RaftStateMachine> leaseMachines) =>
        Open(stateMachine, path, start: null, leaseMachines);

    /// <summary>Replays a backup from a time. The first step has the state that the cluster had then.</summary>
    /// <param name="stateMachine">It must support the feature levels in the backup. Its name selects its data.</param>
    /// <param name="path">A backup file, the directory of a continuous backup, or one chain in it. It is only read.</param>
    /// <param name="from">The first state includes all commands up to this time.</param>
    /// <param name="leaseMachines">Lease state machines of your own, if commands depend on them. Locks and workers are found.</param>
    /// <inheritdoc cref="Open{TState}(RaftStateMachine{TState}, string, IEnumerable{RaftStateMachine})"
    ///     path="/*[not(self::summary or self::param)]"/>
    public static IObservable<HistoryStep<TState>> Open<TState>(
        RaftStateMachine<TState> stateMachine, string path, DateTimeOffset from, params IEnumerable<RaftStateMachine> leaseMachines) =>
        Open(stateMachine, path, new BackupPoint.AtTime(from), leaseMachines);

    /// <summary>Replays a backup from an entry. The first step has the state after it.</summary>
    /// <param name="stateMachine">It must support the feature levels in the backup. Its name selects its data.</param>
    /// <param name="path">A backup file, the directory of a continuous backup, or one chain in it. It is only read.</param>
    /// <param name="from">The index of the entry, as <c>rxraft log</c> shows it.</param>
    /// <param name="leaseMachines">Lease state machines of your own, if commands depend on them. Locks and workers are found.</param>
    /// <inheritdoc cref="Open{TState}(RaftStateMachine{TState}, string, IEnumerable{RaftStateMachine})"
    ///     path="/*[not(self::summary or self::param)]"/>
    public static IObservable<HistoryStep<TState>> Open<TState>(
        RaftStateMachine<TState> stateMachine, string path, ulong from, params IEnumerable<RaftStateMachine> leaseMachines) =>
        Open(stateMachine, path, new BackupPoint.AtIndex(new(from)), leaseMachines);

    private static IObservable<HistoryStep<TState>> Open<TState>(
        RaftStateMachine<TState> stateMachine, string path, BackupPoint? start, IEnumerable<RaftStateMachine> leaseMachines)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        ArgumentException.ThrowIfNullOrEmpty(path);
        ArgumentNullException.ThrowIfNull(leaseMachines);
        stateMachine.RequireValid();
        return Observable.ToObservable(new HistoryReader<TState>(stateMachine, path, [.. leaseMachines]).Read(start));
    }
}
