namespace RxRaft;

/// <summary>Decides which command an entry for a timer applies. Every node comes to the same result.</summary>
internal static class DueTimerCommand
{
    /// <summary>Returns the serialized command of the next timer of a clock; null if none is due, or its command cannot be used.</summary>
    /// <param name="expected">The command that the leader has found, and has checked before it appended the entry.</param>
    public static ReadOnlyMemory<byte>? Find<TState>(
        IStateMachine<TState> stateMachine, TState state, TimerKind clock, ApplyContext context, ReadOnlyMemory<byte> expected)
    {
        try
        {
            if (stateMachine.GetNextTimer(state)?.FindDue(clock, context) is not { } command) return null;

            var bytes = stateMachine.CommandSerializer.ToBytes(command);
            if (bytes.Span.SequenceEqual(expected.Span)) return expected;
            if (stateMachine.GetLevels(command, bytes.Span).Needed > context.FeatureLevel) return null;

            stateMachine.CommandSerializer.Deserialize(bytes);      // a later exception would stop every node
            return bytes;
        }
        catch (Exception failure) when (failure is not InvariantViolationException && !LocalFailures.IsLocal(failure))
        {
            return null;        // the leader meets the same problem in its next search, and raises the alarm
        }
    }
}
