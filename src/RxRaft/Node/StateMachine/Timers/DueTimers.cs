using System.Collections.Generic;

namespace RxRaft;

/// <summary>Finds the commands of the timers that are due. Not thread-safe.</summary>
/// <remarks>
/// A state machine names only its next timer. Waiting for each command to be committed would allow one timer per round trip. So each
/// command is applied in advance, to a state that is thrown away: that shows the next timer, and whether this one fails or does nothing.
/// </remarks>
/// <param name="stateMachine">Has the timers.</param>
/// <param name="requests">Gives the commands their memory and their ids.</param>
/// <param name="view">The node.</param>
internal sealed class DueTimers<TState>(IStateMachine<TState> stateMachine, ClientRequests requests, LocalNodeView view, string machineName)
{
    private const int MaxBatchCount = 256;
    private const int MaxBatchBytes = 256 << 10;

    /// <summary>Limits how long the commands of clients wait behind a batch, if each timer does much work.</summary>
    private static readonly TimeSpan MaxLookahead = TimeSpan.FromMilliseconds(2);

    // Each has its own backoffs, so that a stuck timer does not hold up those of the other clock.
    private readonly TimerClock elapsedClock = new(isWallClock: false);
    private readonly TimerClock wallClock = new(isWallClock: true);
    private bool isTurnOfWallClock;

    /// <summary>The latest timer that was due. Another thread reads it if its command hangs.</summary>
    private volatile DueTimer? tried;

    /// <summary>Why a timer is stuck; null if none is.</summary>
    public string? Problem => elapsedClock.Backoff.Problem ?? wallClock.Backoff.Problem;

    /// <summary>The name of the command of a timer that has set itself to "now" for too long; null if there is none.</summary>
    public string? LoopingCommand =>
        elapsedClock.Loop.IsAlarming ? elapsedClock.Loop.Command
        : wallClock.Loop.IsAlarming ? wallClock.Loop.Command
        : null;

    /// <summary>Whether the state machine threw in the last call of <see cref="GetNext"/>, so that any timer may be due.</summary>
    public bool IsNextUnknown { get; private set; }

    /// <remarks>Timers are only checked once the state machine is active.</remarks>
    private int MachineNumber => (int)view.State.Configuration.Metadata.FindMachineNumber(machineName);

    /// <summary>When a stuck timer is tried again; <see cref="MonotonicTime.Never"/> if none is in backoff after this time.</summary>
    public MonotonicTime GetBackoffEnd(MonotonicTime now) =>
        MonotonicTime.Min(elapsedClock.GetBackoffEnd(now), wallClock.GetBackoffEnd(now));

    public void Reset()
    {
        elapsedClock.Reset();
        wallClock.Reset();
    }

    /// <summary>Returns the next timers of a state. None are returned if the state machine throws, which is a problem.</summary>
    public RaftTimer<TState> GetNext(TState state, MonotonicTime now)
    {
        try
        {
            var timer = stateMachine.GetNextTimer(state) ?? default;
            if (timer.AtElapsedTime is null) elapsedClock.Reset();
            if (timer.AtWallClock is null) wallClock.Reset();
            IsNextUnknown = false;
            return timer;
        }
        catch (Exception failure)
        {
            IsNextUnknown = true;
            var backoff = elapsedClock.Backoff;
            backoff.OnDue(long.MinValue, default, now);
            if (now >= backoff.RetryAt) backoff.OnFailure($"GetNextTimer throws {FailureText.Describe(failure)}", now);
            return default;
        }
    }

    /// <summary>Prepares the search for the next batch. Call no other member while that runs.</summary>
    /// <returns>Null if no timer is due, or those that are due are in backoff.</returns>
    /// <param name="next">The next timers of the state.</param>
    /// <param name="state">The leader's state.</param>
    /// <param name="context">The clocks now, and the index that the first command is likely to get.</param>
    /// <param name="allowsWallClock">Whether the cluster's wall clock is confirmed.</param>
    /// <param name="now">The node's time.</param>
    public Lookahead? FindDue(RaftTimer<TState> next, TState state, ApplyContext context, bool allowsWallClock, MonotonicTime now) =>
        SelectDue(next, context, allowsWallClock, now) is { } first
            ? new(() => Collect(first, next, state, context, allowsWallClock, now), GetTriedName, context.Term, now)
            : null;

    private string GetTriedName() => CommandText.GetName(tried!.Bytes);

    private Seq<Proposal> Collect(
        DueTimer first, RaftTimer<TState> next, TState state, ApplyContext context, bool allowsWallClock, MonotonicTime now)
    {
        var (batch, bytes, end) = (new List<Proposal>(), 0, view.Now + MaxLookahead);
        var (searchesElapsed, searchesWallClock) = (true, true);
        for (var timer = first; timer is not null; timer = SelectDue(next, context, allowsWallClock, now))
        {
            var (clock, backoff, serialized) = (timer.Clock, timer.Clock.Backoff, timer.Bytes);
            var kind = context.LibraryLevel >= LibraryLevels.Conditions ? clock.Kind : TimerKind.None;
            batch.Add(new(new Payload.Command(requests.Ids.Next(MachineNumber), FirstUnanswered: 0, serialized) { Timer = kind }));
            bytes += serialized.Length;
            isTurnOfWallClock = clock == elapsedClock;

            var ownContext = context with { Index = context.Index + (batch.Count - 1) };
            var (after, problem) = TryApply(state, serialized, ownContext);
            var following = problem is null ? GetNext(after, now) : next;

            // The comparison skips what both states share, so its cost depends only on what the command has changed.
            if (problem is null && IsStillNext(following, timer))
                problem = SameValue.IsProven(state, after) ? "changes nothing"
                    : backoff.HasRepeatedTooLong(now) ? "has stayed the next one for a minute"
                    : null;
            if (problem is not null) backoff.OnFailure($"its command {CommandText.GetName(serialized)} {problem}", now);

            // The search costs calls of Apply. So it runs once in a batch, unless a known loop may hide among other timers.
            ref var searches = ref clock == elapsedClock ? ref searchesElapsed : ref searchesWallClock;
            if (searches && MayLoop(timer, following, context))
                searches = !DetectLoop(timer, state, ownContext, now) && clock.Loop.IsThrottled;

            (state, next) = (after, following);
            if (batch.Count == MaxBatchCount || bytes >= MaxBatchBytes || view.Now > end) break;
        }

        return toSeq(batch.ToArray());
    }

    /// <summary>The clocks take turns, so that no number of timers on one of them holds up the other.</summary>
    private DueTimer? SelectDue(RaftTimer<TState> next, ApplyContext context, bool allowsWallClock, MonotonicTime now)
    {
        DueTimer? PrepareElapsed() => Prepare(elapsedClock, next, context, isAllowed: true, now);
        DueTimer? PrepareWallClock() => Prepare(wallClock, next, context, allowsWallClock, now);

        return isTurnOfWallClock ? PrepareWallClock() ?? PrepareElapsed() : PrepareElapsed() ?? PrepareWallClock();
    }

    /// <returns>Null if no timer of the clock is due, or it is in backoff, or has a command that must not enter the log.</returns>
    private DueTimer? Prepare(TimerClock clock, RaftTimer<TState> next, ApplyContext context, bool isAllowed, MonotonicTime now)
    {
        if (clock.Find(next).Case is not ValueTuple<long, ICommand<TState>>(var due, var command)) return null;

        var time = clock.GetTime(context);
        if (!isAllowed || due > time)
        {
            clock.Reset();
            return null;
        }

        clock.Loop = clock.Loop.Expire(now);
        var latestDue = time - clock.Loop.Delay.Ticks;
        if (due > latestDue)
        {
            clock.DelayEnd = now + new TimeSpan(due - latestDue);
            return null;
        }

        var (bytes, problem) = Serialize(command);
        clock.Backoff.OnDue(due, bytes, now);
        if (now < clock.Backoff.RetryAt) return null;
        if (problem is null) return tried = new(clock, due, command, bytes);

        clock.Backoff.OnFailure($"its command cannot be proposed: {problem}", now);
        return null;
    }

    /// <summary>Returns whether another timer is due after this one, and is not simply one more with the same deadline.</summary>
    private static bool MayLoop(DueTimer timer, RaftTimer<TState> following, ApplyContext context)
    {
        var (time, followingDue) = (timer.Clock.GetTime(context), timer.Clock.GetDue(following));
        return followingDue <= time && (followingDue > timer.Due || timer.Due == time);
    }

    /// <summary>Finds out whether the timer's command sets a timer to "now", whose command does so again, and so on.</summary>
    /// <remarks>
    /// The state shows only its first timer. So the clock is set to this timer's deadline, which puts a new timer before all that wait.
    /// The deadline of that new timer changes if the command gets another time. The deadlines in a backlog do not.
    /// </remarks>
    private bool DetectLoop(DueTimer timer, TState state, ApplyContext context, MonotonicTime now)
    {
        var clock = timer.Clock;
        try
        {
            var onTime = clock.WithTime(context, timer.Due);
            var (after, next) = Fire(state, timer.Command, onTime);
            var nextDue = clock.GetDue(next);
            if (nextDue > timer.Due) return false;

            var late = clock.WithTime(context, Math.Max(clock.GetTime(context), timer.Due + TimeSpan.TicksPerMillisecond));
            if (clock.GetDue(Fire(state, timer.Command, late).Next) <= nextDue) return false;

            for (var length = 1; length < TimerLoop.MinLength; length++)
            {
                if (clock.Find(next).Case is not ValueTuple<long, ICommand<TState>>(var due, var command) || due > timer.Due) return false;

                (after, next) = Fire(after, command, onTime with { Index = context.Index + length });
            }

            clock.Loop = clock.Loop.Observe(CommandText.GetName(timer.Bytes), backdating: new(checked(timer.Due - nextDue)), now);
            return true;
        }
        catch (Exception)
        {
            return false;       // the time was invented, so the failure says nothing about the real command
        }
    }

    private (TState State, RaftTimer<TState> Next) Fire(TState state, ICommand<TState> command, ApplyContext context)
    {
        var after = stateMachine.Apply(state, command, context with { IsLookahead = true }).State;
        return (after, stateMachine.GetNextTimer(after) ?? default);
    }

    private (ReadOnlyMemory<byte> Bytes, string? Problem) Serialize(ICommand<TState> command)
    {
        try
        {
            var node = view.State;
            var prepared = PreparedCommand.Create(stateMachine, command, requests.Queue).AllowLevel1(stateMachine.CommandSerializer, node);
            var maxBytes = node.Options.Limits.MaxCommandBytes;
            return (prepared.GetBytes(node), prepared.Bytes.Length > maxBytes
                ? TextFormat.Invariant($"it has {prepared.Bytes.Length} bytes, and {nameof(Limits.MaxCommandBytes)} is {maxBytes}")
                : prepared.FindLevelProblem(node, machineName));
        }
        catch (Exception failure)
        {
            return (default, FailureText.Describe(failure));
        }
    }

    /// <summary>Applies what the log will contain. That copy may be equal to nothing in the state, although the original is.</summary>
    private (TState State, string? Problem) TryApply(TState state, ReadOnlyMemory<byte> bytes, ApplyContext context)
    {
        try
        {
            var command = stateMachine.CommandSerializer.Deserialize(bytes);
            return (stateMachine.Apply(state, command, context with { IsLookahead = true }).State, null);
        }
        catch (Exception failure)
        {
            return (state, $"throws {FailureText.Describe(failure)}");
        }
    }

    private bool IsStillNext(RaftTimer<TState> next, DueTimer fired) => fired.Clock.Find(next)
        .Exists(timer => timer.Due == fired.Due && Serialize(timer.Command).Bytes.Span.SequenceEqual(fired.Bytes.Span));

    /// <param name="Due">In ticks of its clock.</param>
    private sealed record DueTimer(TimerClock Clock, long Due, ICommand<TState> Command, ReadOnlyMemory<byte> Bytes);
}
