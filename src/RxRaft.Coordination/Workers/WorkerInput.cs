using System.Collections.Immutable;

namespace RxRaft.Coordination;

/// <summary>What happens to a <see cref="WorkerSchedule"/>. An epoch is one attempt to hold a lease.</summary>
internal closed record WorkerInput
{
    public sealed record Tick : WorkerInput;

    public sealed record Joined(
        Guid Member, string Group, string Value, int Partitions, string? HealthCheck = null, bool StartsOnce = false) : WorkerInput;

    public sealed record HealthChanged(Guid Member, bool IsHealthy) : WorkerInput;

    public sealed record LeaveRequested(Guid Member) : WorkerInput;

    /// <summary>A subscription to <c>WhileOwner</c>, or a call of <c>RunWhileOwnerAsync</c>.</summary>
    /// <param name="ReportsProgress">See <see cref="Supervisor.ReportsProgress"/>.</param>
    public sealed record WorkAdded(Guid Member, int Work, bool ReportsProgress = false) : WorkerInput;

    public sealed record WorkRemoved(Guid Member, int Work) : WorkerInput;

    public sealed record RunChanged(ExecutionKey Run, SupervisorInput Input) : WorkerInput;

    public sealed record LeaseHeld(int Epoch, LeaseId Lease) : WorkerInput;

    public sealed record LeaseLost(int Epoch, string Reason) : WorkerInput;

    public sealed record Assigned(int Epoch, ImmutableArray<MemberView> Members) : WorkerInput;

    /// <summary>The observation has failed, and is repeated.</summary>
    public sealed record ObservationFailed(int Epoch, Obstacle Obstacle) : WorkerInput;

    /// <summary>The lease could not be opened.</summary>
    public sealed record LeaseFailed(int Epoch, Obstacle Obstacle) : WorkerInput;

    public sealed record ReportApplied(long Sequence, Arr<MemberRefusal> Refusals) : WorkerInput;

    public sealed record ReportFailed(long Sequence, Obstacle Obstacle) : WorkerInput;

    /// <summary>The node or the client of this process has ended, or its host was disposed. All members leave, without a report.</summary>
    public sealed record Ended : WorkerInput;
}

/// <summary>Why a process cannot join.</summary>
/// <param name="IsRefusal">True if the cluster has refused it; false if the request has failed.</param>
internal sealed record Obstacle(string Problem, bool IsRefusal);

/// <summary>What a <see cref="WorkerSchedule"/> has decided.</summary>
internal closed record WorkerEffect
{
    /// <summary>Holds a lease until it is lost, or the epoch ends.</summary>
    public sealed record HoldLease(int Epoch) : WorkerEffect;

    /// <summary>Observes the assignments under that lease, until the epoch ends.</summary>
    public sealed record Observe(int Epoch, LeaseId Lease) : WorkerEffect;

    /// <summary>Runs a health check, until the member has left.</summary>
    public sealed record WatchHealth(Guid Member, string Check) : WorkerEffect;

    public sealed record Report(LeaseId Lease, long Sequence, Arr<MemberReport> Members, Arr<PartitionReport> Partitions) : WorkerEffect;

    /// <param name="Supervisor">The state that starts the execution.</param>
    public sealed record Start(ExecutionKey Run, Supervisor Supervisor) : WorkerEffect;

    /// <param name="Reason">For the log.</param>
    public sealed record Cancel(ExecutionKey Run, string Reason) : WorkerEffect;

    /// <summary>Reports that all executions of a work have ended, and that no other will start.</summary>
    public sealed record EndWork(int Work) : WorkerEffect;

    /// <summary>Reports after a delay that a member has left. Of two such effects, the earlier one counts.</summary>
    public sealed record EndMember(Guid Member, TimeSpan Delay) : WorkerEffect;

    /// <param name="Group">Empty for a notice about the whole process.</param>
    public sealed record Log(WorkerNotice Notice, string Group, string Detail) : WorkerEffect;
}

internal enum WorkerNotice { Joined, JoinDelayed, JoinRefused, LeaseLost, ShareWithheld, RunStuck }

/// <summary>Identifies the supervisor of one work on one partition.</summary>
internal readonly record struct ExecutionKey(Guid Member, int Work, int Partition) : IComparable<ExecutionKey>
{
    public int CompareTo(ExecutionKey other) => (Member, Work, Partition).CompareTo((other.Member, other.Work, other.Partition));
}
