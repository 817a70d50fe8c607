using System.Collections.Generic;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Reads and changes the settings of the cluster. Inject it after <c>AddSettings</c>. Thread-safe.</summary>
/// <remarks>
/// A change reaches the configuration of each process a moment after it is applied, also that of this one.
/// <see cref="SettingsChange"/> has the rules for keys and values. Together they have at most 4,096 keys and 131,072 characters.
/// </remarks>
public sealed class RaftSettings
{
    /// <summary>After so many races, a change is applied anyway. If it does not fit the others, the processes reject it.</summary>
    private const int MaxChecks = 5;

    private readonly IRaftClient<SettingsState, SettingsCommand, SettingsResult> client;
    private readonly SettingsCalls calls;
    private readonly RaftProcess process;

    internal RaftSettings(IRaftClient<SettingsState, SettingsCommand, SettingsResult> client, SettingsCalls calls, RaftProcess process) =>
        (this.client, this.calls, this.process) = (client, calls, process);

    /// <summary>All settings of the cluster, now and after changes, with the rules of <c>IRaftClient.Observe</c>.</summary>
    public IObservable<IReadOnlyDictionary<string, string>> Values =>
        client.Observe(SettingsPart.Values).Select(latest => latest.Values);

    /// <summary>Reads all settings of the cluster linearizably, sorted by key. Other sources of the configuration are left out.</summary>
    /// <exception cref="RaftRequestException">The read has timed out, or was rejected.</exception>
    public async Task<IReadOnlyDictionary<string, string>> ReadAsync(CancellationToken cancellationToken = default) =>
        (await client.ReadStateAsync(cancellationToken).ConfigureAwait(false)).Values;

    /// <summary>Sets one key.</summary>
    /// <inheritdoc cref="ChangeAsync" path="/exception"/>
    public Task SetAsync(string key, string value, CancellationToken cancellationToken = default) =>
        ChangeAsync(new SettingsChange().Set(key, value), cancellationToken);

    /// <summary>Applies a change as a whole, and at most once.</summary>
    /// <exception cref="ArgumentException">
    /// The options of this process or of a node reject a value, a key is invalid, or the settings would be too large. The message names
    /// the key. Nothing has changed.
    /// </exception>
    /// <exception cref="RaftRequestException">
    /// The change has timed out, or was rejected. If one of its conditions does not hold, the cause is
    /// <see cref="RejectionCause.ConditionFailed"/>.
    /// </exception>
    public async Task ChangeAsync(SettingsChange change, CancellationToken cancellationToken = default)
    {
        var (outcome, reason) = await ApplyAsync(change, cancellationToken).ConfigureAwait(false);
        if (outcome != SettingsOutcome.Applied) throw new RaftRequestException(RejectionCause.ConditionFailed, reason);
    }

    /// <summary>Applies a change as <see cref="ChangeAsync"/> does, but does not throw for a condition that does not hold.</summary>
    /// <returns>False if one of its conditions does not hold. Then nothing has changed.</returns>
    /// <exception cref="ArgumentException">A key or a value is invalid. Nothing has changed.</exception>
    /// <exception cref="RaftRequestException">The change has timed out, or was rejected for another reason.</exception>
    public async Task<bool> TryChangeAsync(SettingsChange change, CancellationToken cancellationToken = default) =>
        (await ApplyAsync(change, cancellationToken).ConfigureAwait(false)).Outcome == SettingsOutcome.Applied;

    private async Task<SettingsResult> ApplyAsync(SettingsChange change, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(change);
        var command = change.Command.Author is "" ? change.Command with { Author = process.Name } : change.Command;
        var result = await CheckAndProposeAsync(command, cancellationToken).ConfigureAwait(false);
        return result is (SettingsOutcome.Invalid, var reason) ? throw new ArgumentException(reason) : result;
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
