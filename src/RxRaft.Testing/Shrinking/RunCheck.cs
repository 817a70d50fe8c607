namespace RxRaft.Testing;

/// <summary>A check at the end of a schedule, for properties that only a complete run can show.</summary>
internal abstract class RunCheck
{
    private protected RunCheck() { }

    /// <summary>Checks nothing at the end. The properties of the Raft paper are checked during every run.</summary>
    public static RunCheck PropertiesOnly { get; } = new NoFinalCheck();

    /// <summary>
    /// Checks liveness: after the schedule, every node runs, every message arrives and every write completes. Within the timeout, a
    /// leader must be elected, and a new command must be committed at every voter.
    /// </summary>
    /// <param name="timeout">Virtual time for the recovery.</param>
    public static RunCheck ForLiveness(TimeSpan timeout) => new RecoveryCheck(timeout);

    /// <summary>
    /// Checks linearizability: a sequential execution must explain the results of all commands and reads that clients received.
    /// </summary>
    /// <param name="definition">
    /// The state machine and its expected behaviour. A schedule does not record what a read request queries. So each request counts
    /// as a read of everything that <see cref="Workload{TState}.FinalCommands"/> reads.
    /// </param>
    public static RunCheck ForLinearizability<TState>(Workload<TState> definition) => new ClientHistoryCheck<TState>(definition);

    /// <summary>Returns the failure of a completed schedule, if any. The check can continue the simulation.</summary>
    internal abstract Option<SimulationFailure> FindFailure(ScheduleRunner runner);

    private sealed class NoFinalCheck : RunCheck
    {
        internal override Option<SimulationFailure> FindFailure(ScheduleRunner runner) => None;
    }
}
