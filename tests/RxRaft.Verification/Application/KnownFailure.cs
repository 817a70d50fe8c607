using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification.Application;

/// <summary>A defect of RxRaft that the swarm finds, and that is not mended yet. Delete its entry with the defect.</summary>
/// <param name="Fault">The fault that shows it; null if it takes a long run.</param>
/// <param name="Seed">One that finds it. CI fails when it no longer does.</param>
internal sealed record KnownFailure(string Description, string Rule, string? Fault, ulong Seed)
{
    private const string Silence = "nothing is reported when nothing is wrong";

    public static IReadOnlyList<KnownFailure> All { get; } =
    [
        new("leader work that times out moves the leader without an alarm", Exports.GetReportRule("leader work"), Fault: null, 703),
        new("a job that fails after minutes counts as working", Exports.GetReportRule("a job"), Fault: null, 831),
        new("the cooldown of a healthy replica grows with each outage", Silence, Fault: null, 191) { Detail = "gets fewer partitions" },
        new("a job that kills its process is repeated without a limit", Exports.GivenUp, Exports.Deadly, 361),
        new("settings go back after one exception", Payments.NeverOlder, Payments.SetupThrows, 6),
        new("settings go back when a stored value becomes invalid", Payments.NeverOlder, Payments.OfferExpires, 115),
    ];

    /// <summary>A part of the failure's detail.</summary>
    private string Detail { get; init; } = "";

    /// <summary>Runs a seed, and repeats it without the cause of each known defect, so that no other one hides behind those.</summary>
    /// <param name="onKnown">Gets each known defect, and the run that has found it.</param>
    public static SwarmResult RunPast(ulong seed, Action<string>? log, Action<KnownFailure, SwarmResult> onKnown)
    {
        var result = Swarm.Evaluate(seed, Shop.Configure, log);
        var isLong = Swarm.IsLongSeed(seed);
        while (Find(result) is { } known && (isLong || known.Fault is not null))
        {
            isLong &= known.Fault is not null;
            onKnown(known, result);
            result = known.Fault is { } fault ? result.RepeatWithout(fault) : Swarm.Evaluate(seed, ConfigureShort);
        }
        return result;
    }

    /// <summary>Returns the defect that explains the first failure of a run; null if none does. The latest fault is the suspect.</summary>
    public static KnownFailure? Find(SwarmResult result) =>
        All.Where(known => known.Explains(result)).MaxBy(known => result.Faults.ToList().LastIndexOf(known.Fault!));

    private static void ConfigureShort(Swarm swarm)
    {
        Shop.Configure(swarm);
        swarm.IsLong = false;
    }

    private bool Explains(SwarmResult result) =>
        result.Failures is [var first, ..] && first.Rule == Rule && first.Detail.Contains(Detail, StringComparison.Ordinal)
        && (Fault is null || result.Faults.Contains(Fault));
}
