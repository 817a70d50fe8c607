using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification.Application;

/// <summary>A defect of RxRaft that the swarm finds, and that is not mended yet. Delete its entry with the defect.</summary>
/// <param name="Fault">The fault that shows it.</param>
/// <param name="Seed">One that finds it. CI fails when it no longer does.</param>
internal sealed record KnownFailure(string Description, string Rule, string Fault, ulong Seed)
{
    public static IReadOnlyList<KnownFailure> All { get; } =
    [
        new("settings go back after one exception", Payments.NeverOlder, Payments.SetupThrows, 6),
        new("settings go back when a stored value becomes invalid", Payments.NeverOlder, Payments.OfferExpires, 115),
    ];

    /// <summary>Runs a seed, and repeats it without the cause of each known defect, so that no other one hides behind those.</summary>
    /// <param name="onKnown">Gets each known defect, and the run that has found it.</param>
    public static SwarmResult RunPast(ulong seed, Action<string>? log, Action<KnownFailure, SwarmResult> onKnown)
    {
        var result = Swarm.Evaluate(seed, Shop.Configure, log);
        while (Find(result) is { } known)
        {
            onKnown(known, result);
            result = result.RepeatWithout(known.Fault);
        }
        return result;
    }

    /// <summary>Returns the defect that explains the first failure of a run; null if none does. The latest fault is the suspect.</summary>
    public static KnownFailure? Find(SwarmResult result) =>
        All.Where(known => known.Explains(result)).MaxBy(known => result.Faults.ToList().LastIndexOf(known.Fault));

    private bool Explains(SwarmResult result) =>
        result.Failures is [var first, ..] && first.Rule == Rule && result.Faults.Contains(Fault);
}
