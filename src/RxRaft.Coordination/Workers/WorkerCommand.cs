using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>A command of the <see cref="WorkerStateMachine"/>. Each may be repeated, or arrive after later ones.</summary>
[JsonDerivedType(typeof(Join), "join"), JsonDerivedType(typeof(Report), "report"), JsonDerivedType(typeof(Leave), "leave")]
[JsonDerivedType(typeof(Drain), "drain"), JsonDerivedType(typeof(Review), "review"), JsonDerivedType(typeof(ForLeases), "leases")]
[JsonDerivedType(typeof(ReadJob), "read-job"), JsonDerivedType(typeof(PlanJob), "plan-job"), JsonDerivedType(typeof(StartJob), "start-job")]
[JsonDerivedType(typeof(CompleteJob), "complete-job"), JsonDerivedType(typeof(ForgetJob), "forget-job")]
[JsonDerivedType(typeof(ReviewJobs), "review-jobs")]
internal abstract record WorkerCommand
{
    private WorkerCommand() { }

    /// <summary>Adds a member. One that has lost its lease keeps its partitions, with new tokens.</summary>
    public sealed record Join(MemberKey Member, string Value, int Partitions, LeaseId Lease, TimeSpan Lifetime, long SeenToken)
        : WorkerCommand
    {
        /// <inheritdoc cref="LeaseKeeper.Process"/>
        public string Process { get; init; } = "";

        /// <summary>The partitions on which work under its earlier lease has not ended yet.</summary>
        public Arr<int> Running { get; init; }
    }

    /// <summary>Says whether a member wants partitions, and releases those whose work has ended.</summary>
    /// <param name="Sequence">Orders the reports of the member.</param>
    /// <param name="Released">Tokens and not numbers, so that a late report cannot release a later ownership (KAFKA-12984).</param>
    public sealed record Report(MemberKey Member, long Sequence, bool HasWork, Arr<long> Released) : WorkerCommand
    {
        /// <summary>The partitions whose work has begun to fail or to hang, or works again.</summary>
        public Arr<HealthChange> Health { get; init; }

        /// <inheritdoc cref="MemberState.Node"/>
        public ulong Node { get; init; }
    }

    /// <summary>Removes a member that has ended all work.</summary>
    public sealed record Leave(MemberKey Member) : WorkerCommand;

    /// <summary>Moves the partitions of the members in a node's process to others, because the node is about to be removed.</summary>
    public sealed record Drain(ulong Node) : WorkerCommand;

    /// <summary>The command of the timer that ends the waits of members.</summary>
    public sealed record Review : WorkerCommand;

    public sealed record ForLeases(LeaseCommand Command) : WorkerCommand;

    /// <summary>Changes nothing. It is no query, because only a command has the cluster's wall clock.</summary>
    public sealed record ReadJob(string Group) : WorkerCommand;

    /// <summary>Adds a job, or changes its schedule.</summary>
    public sealed record PlanJob(JobOwner Owner, string Schedule, DateTimeOffset Next) : WorkerCommand;

    /// <summary>Begins an attempt, with a new fencing token.</summary>
    public sealed record StartJob(JobOwner Owner, DateTimeOffset Occurrence, TimeSpan MaxDuration) : WorkerCommand;

    public sealed record CompleteJob(JobOwner Owner, DateTimeOffset Occurrence, DateTimeOffset Next) : WorkerCommand;

    public sealed record ForgetJob(string Group) : WorkerCommand;

    /// <summary>The command of the timer that makes jobs due and overdue.</summary>
    public sealed record ReviewJobs : WorkerCommand;
}

/// <param name="Problem">Why a member cannot join, or a job cannot be added or removed.</param>
/// <param name="Leases">The result of a command for the leases; null for other commands.</param>
internal sealed record WorkerResult(Option<string> Problem, LeaseResult? Leases = null, JobView? Job = null)
{
    public static readonly WorkerResult Done = new(Option<string>.None);
}

internal readonly record struct MemberKey(string Group, Guid Id);
