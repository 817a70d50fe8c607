using System.Collections.Concurrent;
using System.Text;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

/// <summary>The client's side and the node's side of two calls: to try a change, and to report a rejection. Thread-safe.</summary>
internal sealed class SettingsCalls(IRaftClient<SettingsState> client, SettingsValidator validator, ILogger logger)
{
    /// <summary>Enough for three names, even if JSON escapes every character.</summary>
    private const int MaxReportBytes = 8 << 10;

    /// <summary>A client that may only read must not fill the log with copies of a report that is not applied yet.</summary>
    private readonly ConcurrentDictionary<(long Revision, bool IsCausedByChange), bool> forwarding = [];

    private RemoteStateChannel<SettingsState>? Remote => RemoteStateChannel<SettingsState>.Find(client);

    /// <summary>Says why the options of this process or of a node reject a change. Empty if they accept it.</summary>
    public async Task<string> FindProblemAsync(SettingsState state, SettingsCommand command, CancellationToken cancellationToken)
    {
        if (validator.FindProblem(state, command) is { } invalid) return Describe(invalid, invalid.Failure.Message);
        if (MisreadSettings.FindProblem(validator, state, command) is { } misread) return misread;
        if (Remote is not { } remote) return "";

        return Encoding.UTF8.GetString((await remote.CallAsync(command, cancellationToken).ConfigureAwait(false)).Span);
    }

    /// <summary>Sends a report. It may be lost.</summary>
    /// <remarks>A remote client leaves the command to a node, so that it needs no permission to change the settings.</remarks>
    public void Report(SettingsCommand.Reject report) => _ = TryReportAsync(report);

    /// <inheritdoc cref="StateCall{TState}"/>
    public Either<RequestOutcome.Rejected, byte[]> Answer(SettingsState state, ReadOnlyMemory<byte> request, ClientAccess caller)
    {
        var command = SettingsStateMachine.Sign(SettingsStateMachine.Instance.CommandSerializer.ReadRequest(request), caller);
        if (command is SettingsCommand.Reject reject)
        {
            var hasEffect = !ReferenceEquals(command.Apply(state, context: default).State, state);
            if (hasEffect && request.Length <= MaxReportBytes) _ = ForwardAsync(reject);
            return System.Array.Empty<byte>();
        }

        if (caller.Check(SettingsStateMachine.Instance.Name, isWrite: true) is { } refusal) return refusal;
        if (validator.FindProblem(state, command) is not { } invalid)
            return Encoding.UTF8.GetBytes(MisreadSettings.FindProblem(validator, state, command) ?? "");

        // Any other exception may quote what only the node should know, such as a file that the setup has read.
        logger.SettingsRefused(invalid.Failure, invalid.Key, invalid.Options);
        var reason = invalid.Failure is OptionsValidationException ? invalid.Failure.Message : "the log of the node says why";
        return Encoding.UTF8.GetBytes(Describe(invalid, reason));
    }

    private static string Describe(InvalidOptions invalid, string reason) =>
        $"'{invalid.Key}' would be invalid for {invalid.Options}, so nothing was changed: {reason}";

    private async Task ForwardAsync(SettingsCommand.Reject reject)
    {
        var kind = (reject.Revision, reject.Report.IsCausedByChange);
        if (!forwarding.TryAdd(kind, true)) return;

        await TryReportAsync(reject).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        forwarding.TryRemove(kind, out _);
    }

    private async Task TryReportAsync(SettingsCommand report)
    {
        try
        {
            Task sent = Remote is { } remote ? remote.CallAsync(report, CancellationToken.None) : client.ProposeInternalAsync(report);
            await sent.ConfigureAwait(false);
        }
        catch (Exception failure) when (RequestRetries.IsTemporary(failure) || failure is ObjectDisposedException)
        {
            // The writer no longer waits. The health check of the process still shows the rejection.
        }
    }
}
