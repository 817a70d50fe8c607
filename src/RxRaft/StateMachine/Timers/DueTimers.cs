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
internal sealed class DueTimers<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> stateMachine, ClientRequests requests, LocalNodeView view, string part)
{
    private const int MaxBatchCount = 256;
    private const int MaxBatchBytes = 256 << 10;

    /// <summary>Limits how long the commands of clients wait behind a batch, if each timer does much work.</summary>
    private static readonly TimeSpan MaxLookahead = TimeSpan.FromMilliseconds(2);

    // One for each kind, so that a stuck timer does not hold up those of the other kind.
    private readonly TimerBackoff elapsedBackoff = new();
    private readonly TimerBackoff dateBackoff = new();

    /// <summary>Why a timer is stuck; null if none is.</summary>
    public string? Problem => elapsedBackoff.Problem ?? dateBackoff.Problem;

    /// <summary>Whether the state machine threw in the last call of <see cref="GetNext"/>, so that any timer may be due.</summary>
    public bool IsNextUnknown { get; private set; }

    /// <remarks>Timers are only checked once the part is active.</remarks>
    private int PartNumber => (int)view.State.Configuration.Metadata.FindPartNumber(part);

    /// <summary>When a stuck timer is tried again; <see cref="MonotonicTime.Never"/> if none has a pause after this time.</summary>
    public MonotonicTime GetPauseEnd(MonotonicTime now) => MonotonicTime.Min(
        elapsedBackoff.PauseEnd > now ? elapsedBackoff.PauseEnd : MonotonicTime.Never,
        dateBackoff.PauseEnd > now ? dateBackoff.PauseEnd : MonotonicTime.Never);

    public void Reset()
    {
        elapsedBackoff.Reset();
        dateBackoff.Reset();
    }

    /// <summary>Returns the next timers of a state. None are returned if the state machine throws, which is a problem.</summary>
    public Timer<TCommand> GetNext(TState state, MonotonicTime now)
    {
        try
        {
            var timer = stateMachine.GetNextTimer(state).IfNone(default(Timer<TCommand>));
            if (timer.AtElapsedTime.IsNone) elapsedBackoff.Reset();
            if (timer.AtDate.IsNone) dateBackoff.Reset();
            IsNextUnknown = false;
            return timer;
        }
        catch (Exception failure)
        {
            IsNextUnknown = true;
            elapsedBackoff.OnDue(long.MinValue, default, now);
            if (now >= elapsedBackoff.PauseEnd) elapsedBackoff.OnFailure($"GetNextTimer throws {ApplyReports.Describe(failure)}", now);
            return default;
        }
    }

    /// <summary>Returns the next batch of commands; empty if no timer is due, or those that are due have a pause.</summary>
    /// <param name="next">The next timers of the state.</param>
    /// <param name="state">The leader's state.</param>
    /// <param name="context">The clocks now, and the index that the first command is likely to get.</param>
    /// <param name="allowsDates">Whether the cluster's wall clock is confirmed.</param>
    /// <param name="now">The node's time.</param>
    public Seq<Proposal> Collect(Timer<TCommand> next, TState state, ApplyContext context, bool allowsDates, MonotonicTime now)
    {
        List<Proposal>? batch = null;
        for (var bytes = 0; SelectDue(next, context, allowsDates, now) is var (backoff, due, serialized);)
        {
            (batch ??= []).Add(new(new Payload.Command(requests.Ids.Next(PartNumber), FirstUnanswered: 0, serialized)));
            bytes += serialized.Length;

            var (after, problem) = TryApply(state, serialized, context with { Index = context.Index + (batch.Count - 1) });
            var following = problem is null ? GetNext(after, now) : next;
            if (problem is null && IsStillNext(following, backoff, due, serialized))
                problem = AreEqual(state, after, byValue: backoff.TryBeginComparison(now)) ? "changes nothing"
                    : backoff.HasRepeatedTooLong(now) ? "has stayed the next one for a minute"
                    : null;
            if (problem is not null) backoff.OnFailure($"its command {Format(serialized)} {problem}", now);

            (state, next) = (after, following);
            if (batch.Count == MaxBatchCount || bytes >= MaxBatchBytes || view.Now - now > MaxLookahead) break;
        }

        return batch is null ? [] : toSeq(batch.ToArray());
    }

    private DueTimer? SelectDue(Timer<TCommand> next, ApplyContext context, bool allowsDates, MonotonicTime now)
    {
        var byElapsedTime = next.AtElapsedTime.Case is ValueTuple<TimeSpan, TCommand>(var time, var first)
            ? Prepare(elapsedBackoff, time.Ticks, isDue: time <= context.ElapsedTime, first, now)
            : null;
        return byElapsedTime ?? (next.AtDate.Case is ValueTuple<DateTimeOffset, TCommand>(var date, var second)
            ? Prepare(dateBackoff, date.UtcTicks, isDue: allowsDates && date <= context.WallClock, second, now)
            : null);
    }

    /// <returns>Null if the timer is not due, has a pause, or has a command that must not enter the log.</returns>
    private DueTimer? Prepare(TimerBackoff backoff, long due, bool isDue, TCommand command, MonotonicTime now)
    {
        if (!isDue)
        {
            backoff.Reset();
            return null;
        }

        var (bytes, problem) = Serialize(command);
        backoff.OnDue(due, bytes, now);
        if (now < backoff.PauseEnd) return null;
        if (problem is null) return new(backoff, due, bytes);

        backoff.OnFailure($"its command cannot be proposed: {problem}", now);
        return null;
    }

    private (ReadOnlyMemory<byte> Bytes, string? Problem) Serialize(TCommand command)
    {
        try
        {
            var (node, prepared) = (view.State, PreparedCommand.Create(stateMachine, command, requests.Queue));
            var maxBytes = node.Settings.Limits.MaxCommandBytes;
            return (prepared.Bytes, prepared.Bytes.Length > maxBytes
                ? TextFormat.Invariant($"it has {prepared.Bytes.Length} bytes, and {nameof(Limits.MaxCommandBytes)} is {maxBytes}")
                : prepared.FindMissingLevel(node, part));
        }
        catch (Exception failure)
        {
            return (default, ApplyReports.Describe(failure));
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
            return (state, $"throws {ApplyReports.Describe(failure)}");
        }
    }

    private bool IsStillNext(Timer<TCommand> next, TimerBackoff backoff, long due, ReadOnlyMemory<byte> command)
    {
        var ofSameKind = backoff == elapsedBackoff
            ? next.AtElapsedTime.Map(timer => (Due: timer.ElapsedTime.Ticks, timer.Command))
            : next.AtDate.Map(timer => (Due: timer.Date.UtcTicks, timer.Command));
        return ofSameKind.Exists(timer => timer.Due == due && Serialize(timer.Command).Bytes.Span.SequenceEqual(command.Span));
    }

    /// <param name="byValue">Whether to recognize a copy, such as a list that was filtered in vain. That reads both states.</param>
    private bool AreEqual(TState before, TState after, bool byValue)
    {
        ulong GetDigest(TState state) => ValueDigest.Compute(stateMachine.GetComparedValue(state));

        try
        {
            return EqualityComparer<TState>.Default.Equals(before, after) || (byValue && GetDigest(before) == GetDigest(after));
        }
        catch (Exception)
        {
            return false;       // the limit for repetitions decides instead
        }
    }

    private string Format(ReadOnlyMemory<byte> command) => CommandText.Format(stateMachine.CommandSerializer, command);

    /// <param name="Due">In ticks of its clock.</param>
    private sealed record DueTimer(TimerBackoff Backoff, long Due, ReadOnlyMemory<byte> Bytes);
}
