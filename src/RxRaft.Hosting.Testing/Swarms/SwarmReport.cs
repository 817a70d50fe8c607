using System.Collections.Immutable;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>What some runs of a <see cref="Swarm"/> have done together. Print it to see what a green test has covered. Immutable.</summary>
public sealed class SwarmReport
{
    private readonly string heading;

    /// <summary>Sums up runs, such as those of <see cref="Swarm.Evaluate"/>.</summary>
    public SwarmReport(params IReadOnlyList<SwarmResult> results)
    {
        ArgumentNullException.ThrowIfNull(results);
        Work = WorkSummary.Sum(results.SelectMany(result => result.Work));
        Situations = results.SelectMany(result => result.Situations)
            .AggregateBy(situation => situation.Key, seed: 0, (count, situation) => situation.Value ? count + 1 : count)
            .ToImmutableSortedDictionary(StringComparer.Ordinal);
        var minutes = results.Sum(result => result.Duration.TotalMinutes);
        var faults = results.Sum(result => result.Faults.Count);
        heading = TextFormat.Invariant($"{Count(results.Count, "seed")}, {minutes:0.0} min of virtual time, {Count(faults, "fault")}");
        if (results.Count(result => result.Failures is not []) is > 0 and var failed) heading += $"; {Count(failed, "seed")} FAILED";
    }

    /// <summary>The work of all runs, ordered by name.</summary>
    public IReadOnlyList<WorkSummary> Work { get; }

    /// <summary>For each situation of <see cref="Swarm.Sometimes"/>, the number of runs in which it has occurred.</summary>
    public IReadOnlyDictionary<string, int> Situations { get; }

    /// <summary>Returns a heading, and a line for each piece of work and each situation.</summary>
    public override string ToString() => string.Join("\n  ",
    [
        heading,
        .. Work.Select(work => $"{work}"),
        .. Situations.Select(situation => $"\"{situation.Key}\" in {Count(situation.Value, "seed")}"),
    ]);

    internal static string Count(long count, string noun) => TextFormat.Invariant($"{count} {noun}{(count == 1 ? "" : "s")}");
}

/// <summary>What one piece of the application's work has done, in all processes.</summary>
public sealed record WorkSummary
{
    /// <summary>
    /// <c>job:</c>, <c>service:</c>, <c>group:</c>, <c>leader:</c> or <c>outbox:</c> and its name; or <c>locks</c>, <c>requests</c>, or
    /// <c>hosted services</c> for all other code.
    /// </summary>
    public required string Name { get; init; }

    /// <summary>How often it has started. Each attempt, partition, acquired lock and request counts.</summary>
    public required int Runs { get; init; }

    /// <summary>How many runs have returned without an exception. For locks: how many handles were disposed.</summary>
    public required int Completions { get; init; }

    /// <summary>How many runs have ended with an exception other than a cancellation.</summary>
    public required int Failures { get; init; }

    /// <summary>How often a timer of it has fired, or it has continued after an <c>await</c>. A fault can target each.</summary>
    public required long Waits { get; init; }

    /// <summary>For each name of a fault, how often one began while it ran: in its process, or in the whole cluster.</summary>
    public required IReadOnlyDictionary<string, int> Faults { get; init; }

    /// <summary>Returns a line such as <c>job:report: 12 runs, 9 completed, 1 failed, 40 waits; hit by pause (3), kill (1)</c>.</summary>
    public override string ToString()
    {
        var hits = Faults.OrderByDescending(fault => fault.Value).Select(fault => $"{fault.Key} ({fault.Value})");
        return $"{Name}: {SwarmReport.Count(Runs, "run")}, {Completions} completed, {Failures} failed, {SwarmReport.Count(Waits, "wait")}; "
            + $"hit by {string.Join(", ", hits.DefaultIfEmpty("no fault"))}";
    }

    /// <summary>Adds up those with the same name, and orders them by it.</summary>
    internal static List<WorkSummary> Sum(IEnumerable<WorkSummary> summaries) =>
    [
        .. summaries.GroupBy(work => work.Name).OrderBy(same => same.Key, StringComparer.Ordinal).Select(same => new WorkSummary
        {
            Name = same.Key, Runs = same.Sum(work => work.Runs), Completions = same.Sum(work => work.Completions),
            Failures = same.Sum(work => work.Failures), Waits = same.Sum(work => work.Waits),
            Faults = same.SelectMany(work => work.Faults).AggregateBy(fault => fault.Key, seed: 0, (sum, fault) => sum + fault.Value)
                .ToImmutableSortedDictionary(StringComparer.Ordinal),
        }),
    ];
}
