using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Makes the reads of a client settle its commands whose callers have got no outcome. Thread-safe.</summary>
/// <remarks>
/// Such a command may still be in a queue, a message or a log, so a linearizable read can overtake it. The next read therefore closes the
/// command's session first (§6.3). The command is then applied before the read, or never. A client that does not read pays nothing.
/// </remarks>
/// <param name="getTime">See <see cref="ICommandChannel{TState}.CoarseTime"/>.</param>
/// <param name="close">Makes one attempt to close a session.</param>
internal sealed class AbandonedCommands(
    IRequestChannel requests, Func<MonotonicTime> getTime, Func<ClientSession, Task<RequestOutcome>> close)
{
    /// <summary>Later reads still try to close the session, but do not fail for it. A cluster with a full disk must serve reads.</summary>
    public static readonly TimeSpan MaxReadFailureTime = TimeSpan.FromMinutes(1);

    /// <summary>No message is under way for this long. It bounds the memory of a client that never reads.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromHours(1);

    private readonly Lock gate = new();
    private readonly List<AbandonedSession> sessions = [];      // oldest first
    private readonly System.Collections.Generic.HashSet<Task> calls = [];
    private volatile bool isEmpty = true;

    /// <summary>Whether a read can begin at once.</summary>
    public bool IsEmpty => isEmpty;

    public static AbandonedCommands Create<TState>(ICommandChannel<TState> channel)
    {
        return new(channel.Requests, () => channel.CoarseTime, CloseAsync);

        async Task<RequestOutcome> CloseAsync(ClientSession session)
        {
            var (claim, deadline) = (Payload.ClaimStream.CloseSession(session.Id), channel.Requests.CreateDeadline());
            var outcome = await channel.ClaimStream(claim, session.ClusterIdentity, deadline, CancellationToken.None).ContinueInline();
            if (outcome.IsApplied) return new RequestOutcome.Done();
            if (outcome is not RequestOutcome<StreamProgress>.Rejected(var cause, var reason)) return new RequestOutcome.Unknown();

            // A restored cluster does not have the session.
            return cause == RejectionCause.SessionExpired ? new RequestOutcome.Done() : new RequestOutcome.Rejected(cause, reason);
        }
    }

    /// <summary>Notes a session with a command that may still be applied, although it is not repeated.</summary>
    public void Add(ClientSession session)
    {
        var now = getTime();
        lock (gate)
        {
            if (sessions.FindLast(one => one.Session == session) is { } known) known.LastAbandoned = now;
            else sessions.Add(new(session) { LastAbandoned = now });

            while (now - sessions[0].LastAbandoned > MaxAge) sessions.RemoveAt(0);
            isEmpty = false;
        }
    }

    /// <summary>Notes a call that goes on although its caller has given up.</summary>
    public void Add(Task call)
    {
        lock (gate)
        {
            if (!calls.Add(call)) return;

            isEmpty = false;
        }

        RunAfter(call, () => Remove(() => calls.Remove(call)));
    }

    /// <summary>Waits until each command that was abandoned before this call has been applied, or never will be.</summary>
    /// <returns>The deadline of this request, which the read after it shares.</returns>
    /// <exception cref="RaftRequestException">That has not happened within the time of a request, or the cluster refuses it.</exception>
    public Task<Deadline> SettleAsync(CancellationToken cancellationToken) => requests.ForCaller(Settle(cancellationToken));

    private static void RunAfter(Task task, Action action) =>
        task.ContinueWith(_ => action(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private async Task<Deadline> Settle(CancellationToken cancellationToken)
    {
        var deadline = requests.CreateDeadline();
        Task[] running;
        lock (gate) running = [.. calls];
        foreach (var call in running) await WaitFor(call, deadline, cancellationToken).ContinueInline();

        List<AbandonedSession> open;
        lock (gate) open = [.. sessions];
        for (var failures = 1; ; failures++)
        {
            requests.ThrowIfClosed(cancellationToken);
            var attempts = open.Select(one => (Session: one, Outcome: JoinAttempt(one))).ToList();
            open.Clear();
            foreach (var (session, attempt) in attempts)
            {
                await WaitFor(attempt, deadline, cancellationToken).ContinueInline();
                var outcome = await attempt.ContinueInline();
                if (outcome is RequestOutcome.Done || getTime() - session.LastAbandoned > MaxReadFailureTime) continue;
                if (outcome is RequestOutcome.Rejected(var cause, var reason))
                    throw new RaftRequestException(new(cause, $"the read might miss an earlier command of this client, because {reason}"));

                open.Add(session);
            }

            if (open is []) return deadline;

            await requests.WaitBeforeRetry(deadline, failures, mayHaveEffect: false, cancellationToken).ContinueInline();
        }
    }

    /// <summary>All reads share one attempt for each session.</summary>
    private Task<RequestOutcome> JoinAttempt(AbandonedSession abandoned)
    {
        TaskCompletionSource<RequestOutcome> attempt;
        lock (gate)
        {
            if (abandoned.Attempt is { } current) return current;

            abandoned.Attempt = (attempt = new()).Task;
        }

        _ = Close(abandoned, attempt);
        return attempt.Task;
    }

    private async Task Close(AbandonedSession abandoned, TaskCompletionSource<RequestOutcome> attempt)
    {
        RequestOutcome outcome;
        try
        {
            await abandoned.Session.Retire().ContinueInline();
            outcome = await close(abandoned.Session).ContinueInline();
        }
        catch (Exception)
        {
            outcome = new RequestOutcome.Unknown();     // as when the client is disposed, which each read then reports itself
        }

        if (outcome is RequestOutcome.Done) Remove(() => sessions.Remove(abandoned));
        else lock (gate) abandoned.Attempt = null;
        attempt.SetResult(outcome);
    }

    /// <summary>Waits for a task that other reads share, but only as long as this read may take.</summary>
    private async Task WaitFor(Task task, Deadline deadline, CancellationToken cancellationToken)
    {
        for (var waits = 1; !task.IsCompleted; waits++)
        {
            requests.ThrowIfClosed(cancellationToken);
            requests.ThrowIfPassed(deadline, mayHaveEffect: false);
            var woken = new TaskCompletionSource();
            RunAfter(task, () => woken.TrySetResult());
            RunAfter(requests.BackOff(deadline, waits, cancellationToken), () => woken.TrySetResult());
            await woken.Task.ContinueInline();
        }
    }

    private void Remove(Action remove)
    {
        lock (gate)
        {
            remove();
            isEmpty = sessions is [] && calls.Count == 0;
        }
    }

    private sealed class AbandonedSession(ClientSession session)
    {
        public ClientSession Session => session;

        public MonotonicTime LastAbandoned { get; set; }

        /// <summary>The attempt to close it that is under way or has succeeded; otherwise null.</summary>
        public Task<RequestOutcome>? Attempt { get; set; }
    }
}
