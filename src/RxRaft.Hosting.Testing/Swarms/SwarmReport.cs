using System.Collections.Immutable;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>
/// An immutable summary of one or more simulations of a <see cref="Swarm"/>. Print it to see what a passing test has covered.
/// </summary>
public sealed class SwarmReport
{
    private readonly string heading;

    /// <summary>Summarizes the results of simulations, for example from <see cref="Swarm.Evaluate"/>.</summary>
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

    /// <summary>The work of all simulations, ordered by name.</summary>
    public IReadOnlyList<WorkSummary> Work { get; }

    /// <summary>For each situation of <see cref="Swarm.Sometimes"/>, the number of simulations in which it has occurred.</summary>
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
    /// The name of the work. It is <c>job:</c>, <c>service:</c>, <c>group:</c>, <c>leader:</c> or <c>outbox:</c> followed by a name; or
    /// <c>locks</c>, <c>requests</c>, or <c>hosted services</c> for all other code.
    /// </summary>
    public required string Name { get; init; }

    /// <summary>How often the work has started. Each attempt, partition, acquired lock and request counts.</summary>
    public required int Executions { get; init; }

    /// <summary>How many executions have returned without an exception. For locks: how many handles were disposed.</summary>
    public required int Completions { get; init; }

    /// <summary>How many executions have ended with an exception other than a cancellation.</summary>
    public required int Failures { get; init; }

    /// <summary>
    /// How often the work has continued after an <c>await</c> or a timer. A fault can be injected at each of these points.
    /// </summary>
    public required long Awaits { get; init; }

    /// <summary>
    /// For each fault name, how often that fault began while the work was running, in its process or in the whole cluster.
    /// </summary>
    public required IReadOnlyDictionary<string, int> Faults { get; init; }

    /// <summary>Returns a line such as <c>job:report: 12 executions, 9 completed, 1 failed, 40 awaits; hit by pause (3)</c>.</summary>
    public override string ToString()
    {
        var hits = Faults.OrderByDescending(fault => fault.Value).Select(fault => $"{fault.Key} ({fault.Value})");
        return $"{Name}: {SwarmReport.Count(Executions, "execution")}, {Completions} completed, {Failures} failed, "
            + $"{SwarmReport.Count(Awaits, "await")}; hit by {string.Join(", ", hits.DefaultIfEmpty("no fault"))}";
    }

    /// <summary>Adds up those with the same name, and orders them by it.</summary>
    internal static List<WorkSummary> Sum(IEnumerable<WorkSummary> summaries) =>
    [
        .. summaries.GroupBy(work => work.Name).OrderBy(same => same.Key, StringComparer.Ordinal).Select(same => new WorkSummary
        {
            Name = same.Key, Executions = same.Sum(work => work.Executions), Completions = same.Sum(work => work.Completions),
            Failures = same.Sum(work => work.Failures), Awaits = same.Sum(work => work.Awaits),
            Faults = same.SelectMany(work => work.Faults).AggregateBy(fault => fault.Key, seed: 0, (sum, fault) => sum + fault.Value)
                .ToImmutableSortedDictionary(StringComparer.Ordinal),
        }),
    ];
}
