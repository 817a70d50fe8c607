namespace RxRaft;

/// <summary>Finds a program that uses a new member before <c>UpgradeState</c> has set it. Not thread-safe.</summary>
/// <remarks>
/// Commands that the old program has acknowledged would fail in the replay, and the snapshot of the new level would make that final.
/// <see cref="ReplayCheck"/> is not enough: it does not name the cause, or cover new commands at an upgraded node.
/// </remarks>
internal sealed class EarlyUseCheck<TState>(IStateMachine<TState> stateMachine)
{
    /// <summary>An upgrade of a large state takes long, and clients can send any number of commands that fail.</summary>
    private int remainingChecks = 100;

    /// <summary>Looks at a command for which <c>Apply</c> has thrown.</summary>
    /// <exception cref="StateMachineDefectException">It has met a null, and would succeed with the upgraded state.</exception>
    public void OnFailure(Exception failure, TState state, ReadOnlyMemory<byte> command, ApplyContext context)
    {
        if (context.FeatureLevel >= stateMachine.MaxFeatureLevel || !MayComeFromNull(failure) || remainingChecks == 0) return;

        remainingChecks--;
        if (!SucceedsAfterUpgrade(state, command, context)) return;

        var name = CommandText.GetName(command);
        throw new StateMachineDefectException(
            $"the command at {context.Index} ({name}) throws {failure.GetType().Name} because it comes before UpgradeState. "
            + TextFormat.Invariant($"Use a new member only if context.FeatureLevel is above {context.FeatureLevel}"));
    }

    /// <summary>The last case is the <c>Value</c> of an empty <see cref="Nullable{T}"/>.</summary>
    private static bool MayComeFromNull(Exception failure) =>
        failure is NullReferenceException or ArgumentNullException or InvalidOperationException { Source: "System.Private.CoreLib" };

    private bool SucceedsAfterUpgrade(TState state, ReadOnlyMemory<byte> command, ApplyContext context)
    {
        try
        {
            state = stateMachine.Upgrade(state, context.FeatureLevel, stateMachine.MaxFeatureLevel);
            stateMachine.Apply(state, stateMachine.CommandSerializer.Deserialize(command), context with { IsLookahead = true });
            return true;
        }
        catch (Exception failure) when (!LocalFailures.IsLocal(failure))
        {
            return false;
        }
    }
}
