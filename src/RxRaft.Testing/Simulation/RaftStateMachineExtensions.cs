namespace RxRaft.Testing;

/// <summary>Helps to test commands without a cluster.</summary>
public static class RaftStateMachineExtensions
{
    /// <summary>Returns the context that a new cluster with this state machine gives to a command.</summary>
    /// <param name="stateMachine">Its <see cref="RaftStateMachine.MaxFeatureLevel"/> is the level of the context.</param>
    /// <returns>
    /// A context with term 1, index 1 and no elapsed time. Its wall clock is midnight UTC on 2025-01-01, as in a new simulation.
    /// Use a <c>with</c> expression to change a member.
    /// </returns>
    /// <exception cref="ArgumentNullException">The state machine is null.</exception>
    public static ApplyContext CreateContext(this RaftStateMachine stateMachine)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        return new()
        {
            FeatureLevel = stateMachine.MaxFeatureLevel,
            LibraryLevel = ClusterMetadata.MaxLibraryLevel,
            WallClock = VirtualTime.FirstDay,
            Term = new(1),
            Index = new(1),
        };
    }
}
