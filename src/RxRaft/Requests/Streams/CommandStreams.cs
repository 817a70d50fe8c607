using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Creates the streams of commands of one node or remote client. Thread-safe.</summary>
internal sealed class CommandStreams<TCommand, TResult>(
    ICommandChannel<TCommand, TResult> channel, AbandonedCommands abandoned, Action<StreamCommand<TResult>>? measure)
{
    /// <summary>Makes the attempts.</summary>
    public ICommandChannel<TCommand, TResult> Channel => channel;

    /// <summary>Called before each attempt; null if attempts are not measured here.</summary>
    public Action<StreamCommand<TResult>>? Measure => measure;

    /// <summary>Ordered sessions without a gap, which earlier streams have left. The one that was used last is on top.</summary>
    public ConcurrentStack<ClientSession> IdleSessions { get; } = [];

    /// <summary>Returns the results of commands. Each enumeration is a stream of its own.</summary>
    public IAsyncEnumerable<TResult> Propose(IAsyncEnumerable<TCommand> commands)
    {
        ArgumentNullException.ThrowIfNull(commands);
        return CreateResults(name: None, _ => commands);
    }

    /// <summary>Returns the results of the remaining commands of a named stream. Each enumeration is a new attempt.</summary>
    public IAsyncEnumerable<TResult> Resume(string name, Func<long, IAsyncEnumerable<TCommand>> getRemaining)
    {
        ArgumentNullException.ThrowIfNull(getRemaining);
        return CreateResults(CheckName(name), count => getRemaining(count) ?? throw CreateNullSource(name));
    }

    /// <summary>Removes a named stream with its count, and ends its current attempt.</summary>
    public Task Forget(string name, CancellationToken cancellationToken) => Forget(CheckName(name), cancellationToken);

    /// <summary>Leaves a session whose last commands may still be applied.</summary>
    public void Abandon(ClientSession session)
    {
        session.Abandon();
        abandoned.Add(session);
    }

    /// <summary>Opens an ordered session. It waits through an outage.</summary>
    public Task<ClientSession> OpenSessionForAttempt(CancellationToken cancellationToken) =>
        RepeatWithoutLimit(end => channel.OpenSession(isOrdered: true, end, cancellationToken), cancellationToken);

    /// <summary>Claims a stream, and returns how far it has come. It waits through an outage.</summary>
    public Task<StreamProgress> ClaimForAttempt(Payload.ClaimStream claim, ClientSession session, CancellationToken cancellationToken) =>
        RepeatWithoutLimit(end => channel.ClaimStream(claim, session.ClusterIdentity, end, cancellationToken), cancellationToken);

    /// <summary>Returns whether a stream waits and tries again. A cluster without space is an outage too, and has an alarm.</summary>
    public static bool IsTemporary<T>(RequestOutcome<T> outcome) =>
        outcome.IsRetryable
        || outcome is RequestOutcome<T>.Rejected(RejectionCause.LowDiskSpace or RejectionCause.LogFull or RejectionCause.StateFull, _);

    public static StreamName CheckName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return StreamName.IsValid(name)
            ? new(name)
            : throw new ArgumentException($"The name of the stream is '{name}': {StreamName.Rule}", nameof(name));
    }

    public static InvalidOperationException CreateNullSource(string name) =>
        new($"The function of the stream '{name}' has returned null: return an empty sequence if no command remains");

    private Task Forget(StreamName name, CancellationToken cancellationToken) =>
        Channel.Requests.ForCaller(ClaimAndForget(name, cancellationToken));

    private async Task ClaimAndForget(StreamName name, CancellationToken cancellationToken)
    {
        var requests = channel.Requests;
        var session = await requests
            .Repeat(end => channel.OpenSession(isOrdered: true, end, cancellationToken), cancellationToken).ContinueInline();
        var claim = new Payload.ClaimStream(name.Text, session.Id) { Forgets = true };
        await requests
            .Repeat(
                end => channel.ClaimStream(claim, session.ClusterIdentity, end, cancellationToken), cancellationToken, mayHaveEffect: true)
            .ContinueInline();
    }

    private async Task<T> RepeatWithoutLimit<T>(Func<Deadline, Task<RequestOutcome<T>>> attempt, CancellationToken cancellationToken)
    {
        var requests = channel.Requests;
        for (var failures = 1; ; failures++)
        {
            requests.ThrowIfClosed(cancellationToken);
            var outcome = await attempt(requests.CreateDeadline()).ContinueInline();
            if (!IsTemporary(outcome)) return outcome.GetResult();

            await requests.BackOff(requests.CreateDeadline(), failures, cancellationToken).ContinueInline();
        }
    }

    private Results CreateResults(Option<StreamName> name, Func<long, IAsyncEnumerable<TCommand>> getCommands) =>
        new(token => new CommandStream<TCommand, TResult>(this, name, getCommands, token));

    private sealed class Results(Func<CancellationToken, IAsyncEnumerator<TResult>> start) : IAsyncEnumerable<TResult>
    {
        public IAsyncEnumerator<TResult> GetAsyncEnumerator(CancellationToken cancellationToken = default) => start(cancellationToken);
    }
}
