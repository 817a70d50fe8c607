using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Creates the streams of commands of one node or remote client. Thread-safe.</summary>
internal sealed class CommandStreams<TState>(
    ICommandChannel<TState> channel, AbandonedCommands abandoned, Action<StreamCommand>? measure)
{
    /// <summary>Makes the attempts.</summary>
    public ICommandChannel<TState> Channel => channel;

    /// <summary>Called before each attempt; null if attempts are not measured here.</summary>
    public Action<StreamCommand>? Measure => measure;

    /// <summary>Ordered sessions without a gap, which earlier streams have left. The one that was used last is on top.</summary>
    public ConcurrentStack<ClientSession> IdleSessions { get; } = [];

    /// <summary>Returns the results of commands. Each enumeration is a stream of its own.</summary>
    public IAsyncEnumerable<RaftResult> Propose(IAsyncEnumerable<ICommand<TState>> commands)
    {
        ArgumentNullException.ThrowIfNull(commands);
        return CreateResults(name: None, _ => commands);
    }

    /// <summary>Returns the results of the remaining commands of a named stream. Each enumeration is a new attempt.</summary>
    public IAsyncEnumerable<RaftResult> Resume(string name, Func<long, IAsyncEnumerable<ICommand<TState>>> getRemaining)
    {
        ArgumentNullException.ThrowIfNull(getRemaining);
        return CreateResults(StreamRules.CheckName(name), count => getRemaining(count) ?? throw StreamRules.CreateNullSource(name));
    }

    /// <summary>Removes a named stream with its count, and ends its current attempt.</summary>
    public Task Forget(string name, CancellationToken cancellationToken) => Forget(StreamRules.CheckName(name), cancellationToken);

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
            if (!StreamRules.IsTemporary(outcome)) return outcome.GetResult();

            await requests.BackOff(requests.CreateDeadline(), failures, cancellationToken).ContinueInline();
        }
    }

    private Results CreateResults(Option<StreamName> name, Func<long, IAsyncEnumerable<ICommand<TState>>> getCommands) =>
        new(token => new CommandStream<TState>(this, name, getCommands, token));

    private sealed class Results(Func<CancellationToken, IAsyncEnumerator<RaftResult>> start) : IAsyncEnumerable<RaftResult>
    {
        public IAsyncEnumerator<RaftResult> GetAsyncEnumerator(CancellationToken cancellationToken = default) => start(cancellationToken);
    }
}
