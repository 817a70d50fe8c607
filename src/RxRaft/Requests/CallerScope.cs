using System.Collections.Generic;
using System.Reflection;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The commands of one request to the application, such as an HTTP request, in all its async flows. Thread-safe.</summary>
/// <remarks>
/// A request can fail after one of its commands was applied, so the exception of the last call does not describe its outcome.
/// A task that has inherited the scope, and outlasts the request, is no longer part of it.
/// </remarks>
internal sealed class CallerScope : IDisposable
{
    private static readonly AsyncLocal<CallerScope?> Flowing = new();

    private readonly Lock gate = new();

    /// <summary>The call of each key that is derived from that of the request. It is null while it starts.</summary>
    private Dictionary<string, (object Command, Task? Call)>? keyedCalls;

    /// <summary>Only the latest call is kept, because a request such as a WebSocket can make any number of them.</summary>
    private Task? latestCall;

    private bool hasEarlierEffect;
    private volatile bool hasEnded;

    private CallerScope() => Flowing.Value = this;

    /// <summary>Null outside a request.</summary>
    public static CallerScope? Current => Flowing.Value is { hasEnded: false } scope ? scope : null;

    /// <summary>The idempotency key of the request; null if it has none.</summary>
    public RequestKey? Key { get; set; }

    /// <summary>Whether a command of the request was applied, or may still be.</summary>
    public bool MayHaveEffect
    {
        get
        {
            lock (gate) return hasEarlierEffect || (latestCall is not null && !HadNoEffect(latestCall));
        }
    }

    public static CallerScope Begin() => new();

    /// <summary>Returns the key for one step of the request. The request must have a key.</summary>
    public RequestKey GetKey(string step) => Key!.Value with { Text = $"{Key.Value.Text}/{step}" };

    /// <summary>Starts a call. A command of the application that has no key gets that of the request.</summary>
    /// <exception cref="InvalidOperationException">Another command of the request already has the same key.</exception>
    public Task<T> Start<T>(object command, CommandKey? ownKey, Func<CommandKey?, Task<T>> propose)
    {
        var ofRequest = Key?.Text;
        var takesKey = ownKey is null && ofRequest is not null && !JsonContractCheck.IsOwn(command.GetType());
        var key = takesKey ? CommandKey.Create(GetKey($"command/{GetStoredName(command)}")) : ownKey;
        var isDerived = ofRequest is not null && key?.Text.StartsWith(ofRequest, StringComparison.Ordinal) == true;
        if (isDerived) ReserveKey(key!.Text, command);

        var call = propose(key);
        lock (gate)
        {
            if (isDerived) keyedCalls![key!.Text] = (command, call);
            hasEarlierEffect = MayHaveEffect;
            latestCall = call;
        }

        return call;
    }

    /// <summary>Notes a stream, whose outcome is not followed.</summary>
    /// <exception cref="InvalidOperationException">The request has a key, but a repetition would propose the stream again.</exception>
    public void AddStream(bool isResumable)
    {
        if (Key is not null && !isResumable)
            throw new InvalidOperationException(
                "An Idempotency-Key cannot protect ProposeInOrder: use ProposeResumable, with a name from the request");

        lock (gate) hasEarlierEffect = true;
    }

    public void Dispose() => hasEnded = true;

    private static string? GetStoredName(object command) => command.GetType().GetCustomAttribute<RaftCommandAttribute>()?.Name;

    private static bool HadNoEffect(Task call) =>
        call.Exception?.InnerException is RaftException { IsRetrySafe: true } or CommandFailedException or ArgumentException;

    /// <remarks>
    /// All keys of a request have its fingerprint, so the cluster would answer a second command with the result of the first. Commands
    /// are not numbered instead: a repeated request may find another state, and give a number to another command.
    /// </remarks>
    private void ReserveKey(string key, object command)
    {
        lock (gate)
        {
            keyedCalls ??= [];
            var isFirstOrRetry = !keyedCalls.TryGetValue(key, out var earlier)
                || (earlier.Call is { IsCompleted: true, IsCompletedSuccessfully: false } && earlier.Command.Equals(command));
            if (!isFirstOrRetry)
                throw LoggableMessages.Mark(new InvalidOperationException(
                    $"The request proposes a {command.GetType().Name} with the key of an earlier command, which stays applied. Do all in "
                    + "one command, or pass HttpContext.GetIdempotencyKey(step) with a different step for each, such as its position"));

            keyedCalls[key] = (command, Call: null);
        }
    }
}
