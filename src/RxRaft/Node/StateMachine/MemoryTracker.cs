namespace RxRaft;

/// <summary>Tells the meters of one state machine how its state and its idempotency keys have changed. Not thread-safe.</summary>
/// <param name="keys">Measures the idempotency keys.</param>
/// <param name="meter">Measures the size of the state; null if that has no limit.</param>
/// <param name="time">Counts the bytes that this thread allocates.</param>
internal sealed class MemoryTracker<TState>(KeyMemory keys, StateMeter<TState>? meter, TimeEnvironment time)
{
    private readonly Random random = new(Seed: 1);

    /// <summary>By how much the state can have grown in the current batch.</summary>
    private long newBytes;

    /// <summary>The number of commands in the current batch, and the states before and after a random one.</summary>
    private (int Count, TState? Before, TState? After) commands;

    public StateMeter<TState>? Meter => meter;

    /// <summary>A counter of this thread. Only its differences have a meaning.</summary>
    public long AllocatedBytes => time.AllocatedBytes;

    /// <summary>Counts the key of the entry that was just applied, if it has one.</summary>
    public void CountKey(ReplicatedStateBuilder<TState> current, EntryRun run, int offset, Option<RequestOutcome<RaftResult>> outcome)
    {
        var hasKey = offset == 0 ? run.First.Payload is Payload.Command { Key: not null } : run.Packed!.HasKeys;
        if (hasKey && outcome.Case is RequestOutcome<RaftResult> keyed) keys.OnApplied(current.Keys, keyed, current.ElapsedTime);
    }

    /// <summary>Offers the states around one entry. Each command of a batch has the same chance to be its sample.</summary>
    public void Sample(EntryRun run, TState before, TState after)
    {
        if (meter is null || run.First.Payload is not Payload.Command) return;

        if (random.Next(++commands.Count) == 0) commands = (commands.Count, before, after);
    }

    /// <param name="allocatedBefore">The <see cref="AllocatedBytes"/> before the first entry.</param>
    /// <remarks>A short command can add much, and a state can keep the bytes of a command without a copy.</remarks>
    public void OnRunApplied(EntryRun run, long allocatedBefore)
    {
        if (run.First.Payload is not (Payload.ClockTick or Payload.CheckState)) newBytes += run.Size + AllocatedBytes - allocatedBefore;
    }

    public void OnBatchApplied(ReplicatedStateBuilder<TState> current)
    {
        keys.OnBatchApplied(current.Keys, current.ElapsedTime);
        if (newBytes > 0) meter?.OnChanged(current.State, newBytes);
        if (commands.Count > 0) meter?.OfferSample(commands.Before!, commands.After!, commands.Count, newBytes);
        (newBytes, commands) = (0, default);
    }

    public void OnKeysRestored(ReplicatedStateBuilder<TState> current) => keys.OnRestored(current.Keys, current.ElapsedTime);
}
