using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>A command of the <see cref="WorkerStateMachine"/>. Each may be repeated, or arrive after later ones.</summary>
[JsonDerivedType(typeof(Join), "join"), JsonDerivedType(typeof(Report), "report"), JsonDerivedType(typeof(Leave), "leave")]
[JsonDerivedType(typeof(ForLeases), "leases")]
internal abstract record WorkerCommand
{
    private WorkerCommand() { }

    /// <summary>Adds a member. One that has lost its lease, and has ended all work, keeps its partitions with new tokens.</summary>
    public sealed record Join(MemberKey Member, string Value, int Partitions, LeaseId Lease, TimeSpan Lifetime, long SeenToken)
        : WorkerCommand;

    /// <summary>Says whether a member wants partitions, and releases those whose work has ended.</summary>
    /// <param name="Sequence">Orders the reports of the member.</param>
    /// <param name="Released">Tokens and not numbers, so that a late report cannot release a later ownership (KAFKA-12984).</param>
    public sealed record Report(MemberKey Member, long Sequence, bool HasWork, Arr<long> Released) : WorkerCommand;

    /// <summary>Removes a member that has ended all work.</summary>
    public sealed record Leave(MemberKey Member) : WorkerCommand;

    public sealed record ForLeases(LeaseCommand Command) : WorkerCommand;
}

/// <param name="Problem">Why a member cannot join.</param>
/// <param name="Leases">The result of a command for the leases.</param>
internal sealed record WorkerResult(Option<string> Problem, Arr<LeaseId> Leases)
{
    public static readonly WorkerResult Done = new(None, []);
}

internal readonly record struct MemberKey(string Group, Guid Id);
