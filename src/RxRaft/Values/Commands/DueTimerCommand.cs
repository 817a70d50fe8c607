using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Decides which command an entry for a timer applies. Every node comes to the same result.</summary>
/// <remarks>
/// Among equal deadlines, <c>GetNextTimer</c> may choose by the order of a hash collection, which differs between processes. So the
/// decision depends only on the set of these timers. A state shows just one of them, and the others appear when it is tried.
/// </remarks>
internal sealed class DueTimerCommand<TState>(IStateMachine<TState> stateMachine, TimerKind clock, ApplyContext context)
{
    /// <summary>Bounds the work for an entry whose timer was cancelled, and for commands that never leave their deadline.</summary>
    private const int MaxEqualDeadlines = 1_000;

    /// <summary>Returns the serialized command to apply; null if none is due, or its command cannot be used.</summary>
    /// <param name="expected">The command that the leader has found, and has checked before it appended the entry.</param>
    public ReadOnlyMemory<byte>? Find(TState state, ReadOnlyMemory<byte> expected)
    {
        try
        {
            if (FindNext(state) is not var (due, command)) return null;

            var bytes = stateMachine.CommandSerializer.ToBytes(command);
            if (bytes.Span.SequenceEqual(expected.Span)) return expected;

            var expectedCommand = stateMachine.CommandSerializer.Deserialize(expected);
            var equal = ListDueAt(state, due);
            if (IsAmong(equal, expectedCommand, state, due)) return expected;

            // The command of a single timer may change with every other command. To skip it each time would starve it.
            var canReplace = equal is [_] && stateMachine.GetLevels(command, bytes.Span).Needed <= context.FeatureLevel;
            return canReplace ? bytes : (ReadOnlyMemory<byte>?)null;
        }
        catch (Exception failure) when (failure is not InvariantViolationException && !LocalFailures.IsLocal(failure))
        {
            return null;        // the leader meets the same problem in its next search, and raises the alarm
        }
    }

    /// <remarks>A command that only follows from an earlier one of the list is no timer of the state yet.</remarks>
    private bool IsAmong(List<ulong> equal, ICommand<TState> command, TState state, long due)
    {
        var digest = ValueDigest.Compute(command);
        var position = equal.IndexOf(digest);
        if (position <= 0) return position == 0;

        var others = equal.Where(other => other != digest).Order();
        return ListDueAt(Try(state, command), due).Order().SequenceEqual(others);
    }

    /// <summary>Returns the digests of the commands that would fire at one deadline, until one repeats.</summary>
    private List<ulong> ListDueAt(TState state, long due)
    {
        var digests = new List<ulong>();
        while (digests.Count < MaxEqualDeadlines && FindNext(state) is var (nextDue, original) && nextDue == due)
        {
            // The log would have this copy, and reading it must not throw there.
            var command = stateMachine.CommandSerializer.Deserialize(stateMachine.CommandSerializer.ToBytes(original));
            var digest = ValueDigest.Compute(command);
            if (digests.Contains(digest)) break;

            digests.Add(digest);
            state = Try(state, command);
        }

        return digests;
    }

    private (long Due, ICommand<TState> Command)? FindNext(TState state) => stateMachine.GetNextTimer(state)?.FindDue(clock, context);

    private TState Try(TState state, ICommand<TState> command) =>
        stateMachine.Apply(state, command, context with { IsLookahead = true }).State;
}
