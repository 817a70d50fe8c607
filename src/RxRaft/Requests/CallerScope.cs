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

    /// <summary>For each type of command, the call that has the key of the request. It is null while it starts.</summary>
    private Dictionary<Type, (object Command, Task? Call)>? keyedCalls;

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
    /// <exception cref="InvalidOperationException">Another command of this type already has that key.</exception>
    public Task<T> Start<T>(object command, CommandKey? ownKey, Func<CommandKey?, Task<T>> propose)
    {
        var takesKey = ownKey is null && Key is not null && !JsonContractCheck.IsOwn(command.GetType());
        if (takesKey) ReserveKey(command);

        var call = propose(takesKey ? CommandKey.Create(GetKey($"command/{GetStoredName(command)}")) : ownKey);
        lock (gate)
        {
            if (takesKey) keyedCalls![command.GetType()] = (command, call);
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
    /// The commands of one type are not numbered: a repeated request may find another state, and give a number to another command.
    /// That one would then get the result of the first, and never be applied.
    /// </remarks>
    private void ReserveKey(object command)
    {
        lock (gate)
        {
            keyedCalls ??= [];
            var isFirstOrRetry = !keyedCalls.TryGetValue(command.GetType(), out var earlier)
                || (earlier.Call is { IsCompleted: true, IsCompletedSuccessfully: false } && earlier.Command.Equals(command));
            if (!isFirstOrRetry)
                throw LoggableMessages.Mark(new InvalidOperationException(
                    $"The request proposes a second {command.GetType().Name}, which its Idempotency-Key cannot tell from the first. "
                    + "Do all in one command, or pass HttpContext.GetIdempotencyKey(step) with the id of each item"));

            keyedCalls[command.GetType()] = (command, Call: null);
        }
    }
}
