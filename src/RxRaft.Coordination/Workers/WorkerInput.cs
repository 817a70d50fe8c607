namespace RxRaft.Hosting;

/// <summary>What happens to a <see cref="WorkerSchedule"/>. An epoch is one attempt to join, with its own lease.</summary>
internal abstract record WorkerInput
{
    private WorkerInput() { }

    public sealed record Tick : WorkerInput;

    /// <param name="IsRefused">True if the cluster has refused the member; false if the request has failed.</param>
    public sealed record JoinFailed(int Epoch, bool IsRefused) : WorkerInput;

    public sealed record LeaseHeld(int Epoch) : WorkerInput;

    public sealed record LeaseLost(int Epoch) : WorkerInput;

    public sealed record Assigned(int Epoch, Seq<Assignment> Assignments) : WorkerInput;

    public sealed record ReportEnded(long Sequence, bool IsApplied) : WorkerInput;

    /// <summary>A subscription to <c>WhileOwner</c>, or a call of <c>RunWhileOwnerAsync</c>.</summary>
    public sealed record WorkAdded(int Work) : WorkerInput;

    public sealed record WorkRemoved(int Work) : WorkerInput;

    public sealed record RunEnded(RunKey Run, SupervisorInput Outcome) : WorkerInput;

    public sealed record LeaveRequested : WorkerInput;
}

/// <summary>What a <see cref="WorkerSchedule"/> has decided.</summary>
internal abstract record WorkerEffect
{
    private WorkerEffect() { }

    /// <param name="Running">The partitions on which a run of an earlier epoch has not returned yet.</param>
    public sealed record Join(int Epoch, Seq<int> Running) : WorkerEffect;

    public sealed record Observe(int Epoch) : WorkerEffect;

    /// <param name="Released">The tokens of the revoked partitions whose work has ended.</param>
    /// <param name="Health">Only where it differs from what the cluster knows.</param>
    public sealed record Report(long Sequence, bool HasWork, Seq<long> Released, Seq<HealthChange> Health) : WorkerEffect;

    public sealed record Start(RunKey Run, long Token) : WorkerEffect;

    public sealed record Cancel(RunKey Run) : WorkerEffect;

    /// <summary>Warns that a run ignores its cancellation.</summary>
    public sealed record WarnOfStuckRun(RunKey Run) : WorkerEffect;

    /// <summary>Reports that all runs of a work have ended, and that no other will start.</summary>
    public sealed record EndWork(int Work) : WorkerEffect;

    public sealed record Leave : WorkerEffect;
}

/// <summary>Identifies the supervisor of one work on one partition.</summary>
internal readonly record struct RunKey(int Work, int Partition) : IComparable<RunKey>
{
    public int CompareTo(RunKey other) => (Work, Partition).CompareTo((other.Work, other.Partition));
}

/// <summary>One ownership of a partition, as the cluster knows it.</summary>
/// <param name="Token">Its fencing token. A member that joins again gets new ones.</param>
/// <param name="FirstToken">The token with which the member has become the owner.</param>
/// <param name="Since">The wall-clock time at which the member has become the owner.</param>
internal sealed record Assignment(int Number, long Token, long FirstToken, DateTimeOffset Since)
{
    /// <summary>Whether the owner must end its work and release it. This is never taken back.</summary>
    public bool IsRevoked { get; init; }

    /// <summary>Whether it tests an unhealthy member. The first failure then takes it away again.</summary>
    public bool IsProbe { get; init; }

    public WorkHealth Health { get; init; }

    /// <inheritdoc cref="Supervisor.Probation"/>
    public TimeSpan Probation { get; init; }
}

/// <summary>What a member reports about the work on the partition with a token.</summary>
/// <param name="Probation">For the next owner: see <see cref="Supervisor.Probation"/>.</param>
internal readonly record struct HealthChange(long Token, WorkHealth Health, TimeSpan Probation);
