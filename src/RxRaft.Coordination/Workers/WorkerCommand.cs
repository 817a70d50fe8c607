using System.Linq;
using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>A command of the <see cref="WorkerStateMachine"/>. Those of processes may be repeated, or arrive late.</summary>
internal closed record WorkerCommand : ICommand<WorkerTable, WorkerResult>
{
    public (WorkerTable State, WorkerResult Result) Apply(WorkerTable state, ApplyContext context) =>
        WorkerStateMachine.Instance.ApplyWithinLimits(state, this, context);

    /// <inheritdoc cref="LeaseCommand.IsAllowed"/>
    public bool IsAllowed(Func<Guid, bool> isOwn) => this switch
    {
        Report report => isOwn(report.Lease.Holder),
        AdvanceJob advance => isOwn(advance.Owner.Holder),
        EndAttempt end => isOwn(end.Holder),
        ControlJob or RemoveJob => false,
        Drain or Review or ReviewJobs => false,
    };

    /// <summary>All that has changed in one process since its last report that was answered.</summary>
    /// <param name="Lease">With a newer one than before, the process keeps its partitions, and gets new tokens for them.</param>
    /// <param name="Sequence">Orders the reports of the process.</param>
    /// <param name="Node">The id of the node in the process; 0 in a client.</param>
    [RaftCommand("report")]
    public sealed record Report(LeaseId Lease, long Sequence, ulong Node, Arr<MemberReport> Members, Arr<PartitionReport> Partitions)
        : WorkerCommand;

    /// <summary>Moves the partitions of the members in a node's process to others, because the node is about to be removed.</summary>
    [RaftCommand("drain")]
    public sealed record Drain(ulong Node) : WorkerCommand;

    /// <summary>The command of the timer that ends the waits of members and partitions.</summary>
    [RaftCommand("review")]
    public sealed record Review : WorkerCommand;

    [RaftCommand("leases")]
    public sealed record ForLeases(LeaseCommand Command) : ICommand<WorkerTable, LeaseResult>
    {
        public (WorkerTable State, LeaseResult Result) Apply(WorkerTable state, ApplyContext context) =>
            WorkerStateMachine.ApplyToLeases(state, Command, context);
    }

    /// <summary>Declares a job if it is new, and starts an attempt if one is due. See <see cref="JobInput.Ready"/>.</summary>
    /// <param name="Uptime">The time since the owner's host has started. A new job counts from then, also if the cluster was down.</param>
    [RaftCommand("advance-job")]
    public sealed record AdvanceJob(JobOwner Owner, JobDefinition Definition, TimeSpan Uptime, JobCalendar? Calendar) : WorkerCommand;

    [RaftCommand("end-attempt")]
    public sealed record EndAttempt(string Group, Guid Holder, AttemptReport Attempt) : WorkerCommand;

    [RaftCommand("control-job")]
    public sealed record ControlJob(string Group, JobAction Action, string Author) : WorkerCommand;

    [RaftCommand("remove-job")]
    public sealed record RemoveJob(string Group) : WorkerCommand;

    /// <summary>The command of the timer that makes jobs due and overdue.</summary>
    [RaftCommand("review-jobs")]
    public sealed record ReviewJobs : WorkerCommand;
}

/// <summary>A member that joins, changes or leaves.</summary>
/// <param name="HasWork">Whether it wants partitions.</param>
/// <param name="HasLeft">Whether it has ended all its work, and leaves.</param>
/// <param name="FailedCheck">The name of its health check while that is unhealthy; otherwise null.</param>
internal sealed record MemberReport(
    MemberKey Member, string Value, int Partitions, bool HasWork, bool HasLeft = false, string? FailedCheck = null)
{
    /// <summary>Whether its process has to end in order to give its work up.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StartsOnce { get; init; }
}

/// <summary>The state of the work on one partition at its owner.</summary>
/// <param name="Token">So a late report cannot release a later ownership (KAFKA-12984).</param>
internal sealed record PartitionReport(string Group, int Number, long Token)
{
    /// <summary>Whether it is revoked, and its work has ended.</summary>
    public bool IsReleased { get; init; }

    /// <summary>Whether an execution ignores its cancellation.</summary>
    public bool IsStuck { get; init; }

    /// <summary>Whether the work has made progress since it was granted, and since its latest failure.</summary>
    public bool HasProgress { get; init; }

    /// <summary>The number of failures since its latest progress, also at earlier owners.</summary>
    public int Failures { get; init; }

    /// <summary>The type of the latest exception; empty unless the work has failed at this owner.</summary>
    public string Error { get; init; } = "";
}

/// <param name="Problem">Why a whole report is refused, or a job cannot be added or changed.</param>
/// <param name="Refusals">The members of a report that cannot join.</param>
internal sealed record WorkerResult(Option<string> Problem, JobAnswer? Job = null, Arr<MemberRefusal> Refusals = default)
{
    public static readonly WorkerResult Done = new(Option<string>.None);

    /// <remarks>The equality of LanguageExt's types would scan all assemblies, which delays the check of a snapshot by a second.</remarks>
    public bool Equals(WorkerResult? other) => other is not null
        && Equals(Problem.Case, other.Problem.Case) && Job == other.Job && Enumerable.SequenceEqual(Refusals, other.Refusals);

    public override int GetHashCode() => HashCode.Combine(Problem.Case, Job);
}

internal sealed record MemberRefusal(Guid Member, string Problem);

internal readonly record struct MemberKey(string Group, Guid Id) : IComparable<MemberKey>
{
    public int CompareTo(MemberKey other) => Group == other.Group ? Id.CompareTo(other.Id) : string.CompareOrdinal(Group, other.Group);
}
