using System.Collections.Generic;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Coordination;

/// <summary>Reads and changes the settings of the cluster. Inject it after <c>AddSettings</c>. Thread-safe.</summary>
/// <remarks>
/// When a call that changes settings returns, the configuration and the options of this process show the change, unless a listener of the
/// configuration has made the call, or this process takes no changes. Other processes follow a moment later. <see cref="SettingsChange"/>
/// describes the rules for keys and values. All settings together have at most 4,096 keys and 131,072 characters.
/// </remarks>
public sealed class RaftSettings
{
    /// <summary>After so many races, a change is applied anyway. If it does not fit the others, the processes reject it.</summary>
    private const int MaxChecks = 5;

    /// <summary>Enough for a connected process to get a change, try it, and report.</summary>
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(2);

    private readonly IRaftClient<SettingsState> client;
    private readonly SettingsCalls calls;
    private readonly SettingsProgress progress;
    private readonly RaftProcess process;

    internal RaftSettings(IRaftClient<SettingsState> client, SettingsCalls calls, SettingsProgress progress, RaftProcess process) =>
        (this.client, this.calls, this.progress, this.process) = (client, calls, progress, process);

    /// <summary>A live query of all settings of the cluster. The rules of <c>IRaftClient.Observe</c> apply.</summary>
    public IObservable<IReadOnlyDictionary<string, string>> Values =>
        client.Observe(SettingsStateMachine.Values).Select(latest => latest.Values);

    /// <summary>Reads all settings of the cluster linearizably, sorted by key. Other sources of the configuration are left out.</summary>
    /// <exception cref="RaftRequestException">The read has timed out, or was rejected.</exception>
    public async Task<IReadOnlyDictionary<string, string>> ReadAsync(CancellationToken cancellationToken = default) =>
        (await client.ReadStateAsync(cancellationToken).ConfigureAwait(false)).Values;

    /// <summary>Sets one key.</summary>
    /// <inheritdoc cref="ChangeAsync" path="/exception"/>
    public Task SetAsync(string key, string value, CancellationToken cancellationToken = default) =>
        ChangeAsync(new SettingsChange().Set(key, value), cancellationToken);

    /// <summary>Applies a change atomically, and at most once.</summary>
    /// <exception cref="ArgumentException">
    /// The options of this process or of a node reject a value or would misread it, a key is invalid, or the settings would be too large.
    /// The message names the key. Nothing has changed.
    /// </exception>
    /// <exception cref="RaftRequestException">
    /// The change has timed out, or was rejected. If one of its conditions does not hold, the cause is
    /// <see cref="RejectionCause.ConditionFailed"/>.
    /// </exception>
    public async Task ChangeAsync(SettingsChange change, CancellationToken cancellationToken = default) =>
        await ApplyOrThrowAsync(ToCommand(change), cancellationToken).ConfigureAwait(false);

    /// <summary>Applies a change as <see cref="ChangeAsync"/> does, and then waits 2 s for running processes that reject it.</summary>
    /// <returns>One rejection, if possible one that this change has caused. Null if no process has reported one in time.</returns>
    /// <inheritdoc cref="ChangeAsync" path="/exception"/>
    /// <remarks>
    /// A rejected change stays stored, and no process with those options can start. Correct the change, or call <see cref="UndoAsync"/>.
    /// The change also stays if the wait is cancelled, or if the reports cannot be read.
    /// </remarks>
    public async Task<SettingsRejection?> ChangeAndWaitAsync(SettingsChange change, CancellationToken cancellationToken = default)
    {
        var revision = await ApplyOrThrowAsync(ToCommand(change), cancellationToken).ConfigureAwait(false);
        if (revision == 0) return null;

        await Task.Delay(ReportTime, process.Time, cancellationToken).ConfigureAwait(false);
        var state = await client.ReadStateAsync(cancellationToken).ConfigureAwait(false);
        if (state.History.Find(one => one.Number == revision)?.Rejection is not { } report) return null;

        return new SettingsRejection(revision, report);
    }

    /// <summary>Restores the values that the keys of one change had before that change. The undo is itself a new change.</summary>
    /// <param name="revision">From a <see cref="SettingsRejection"/>, or from <c>rxraft settings history</c>.</param>
    /// <param name="cancellationToken">Ends the wait. The undo may still be applied.</param>
    /// <remarks>The history keeps at most the last 100 changes. A replaced list or section is undone only as a whole.</remarks>
    /// <exception cref="ArgumentException">The options of this process or of a node reject those values. Nothing has changed.</exception>
    /// <exception cref="RaftRequestException">
    /// The undo has timed out, or was rejected. If one of the keys has been given another value since, or the history lacks the revision,
    /// the cause is <see cref="RejectionCause.ConditionFailed"/>.
    /// </exception>
    public Task UndoAsync(long revision, CancellationToken cancellationToken = default) =>
        ApplyOrThrowAsync(new SettingsCommand.Undo(revision, process.Name), cancellationToken);

    /// <summary>Applies a change as <see cref="ChangeAsync"/> does, but does not throw for a condition that does not hold.</summary>
    /// <returns>False if one of its conditions does not hold. Then nothing has changed.</returns>
    /// <exception cref="ArgumentException">A key or a value is invalid. Nothing has changed.</exception>
    /// <exception cref="RaftRequestException">The change has timed out, or was rejected for another reason.</exception>
    public async Task<bool> TryChangeAsync(SettingsChange change, CancellationToken cancellationToken = default) =>
        (await ApplyAsync(ToCommand(change), cancellationToken).ConfigureAwait(false)).Outcome == SettingsOutcome.Applied;

    private SettingsCommand.Change ToCommand(SettingsChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return change.Command.Author is "" ? change.Command with { Author = process.Name } : change.Command;
    }

    private async Task<long> ApplyOrThrowAsync(SettingsCommand command, CancellationToken cancellationToken)
    {
        var (outcome, reason, revision) = await ApplyAsync(command, cancellationToken).ConfigureAwait(false);
        return outcome == SettingsOutcome.Applied ? revision : throw new RaftRequestException(RejectionCause.ConditionFailed, reason);
    }

    private async Task<SettingsResult> ApplyAsync(SettingsCommand command, CancellationToken cancellationToken)
    {
        var canWait = progress.CanWait;
        var result = await CheckAndProposeAsync(command, cancellationToken).ConfigureAwait(false);
        if (result.Outcome == SettingsOutcome.Invalid) throw new ArgumentException(result.Reason);
        if (!canWait || result.Outcome != SettingsOutcome.Applied) return result;

        // Without a revision of its own, the values were there already, but perhaps not in this process.
        var revision = result.Revision > 0
            ? result.Revision
            : await client.ReadAsync(SettingsStateMachine.Revision, cancellationToken).ConfigureAwait(false);
        await progress.WaitAsync(revision, cancellationToken).ConfigureAwait(false);
        return result;
    }

    /// <remarks>Two changes may each be valid alone, and invalid together. So the one that comes second is tried again.</remarks>
    internal async Task<SettingsResult> CheckAndProposeAsync(SettingsCommand command, CancellationToken cancellationToken)
    {
        for (var checks = 1; ; checks++)
        {
            var state = await client.ReadStateAsync(cancellationToken).ConfigureAwait(false);
            var problem = await calls.FindProblemAsync(state, command, cancellationToken).ConfigureAwait(false);
            if (!string.IsNullOrEmpty(problem)) return new(SettingsOutcome.Invalid, problem);

            var guarded = checks < MaxChecks ? command with { CheckedRevision = state.Revision } : command;
            var result = await client.ProposeAsync(guarded, cancellationToken).ConfigureAwait(false);
            if (result.Outcome != SettingsOutcome.Outdated) return result;
        }
    }
}
