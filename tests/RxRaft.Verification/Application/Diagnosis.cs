using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification.Application;

/// <summary>A failure, with the known fault that has caused it, if there is one.</summary>
/// <param name="Run">The run with that failure. It may lack troubles that have caused other failures.</param>
internal sealed record Diagnosis(SwarmResult Run, SwarmFailure Failure, KnownFault? Known)
{
    public string Kind => $"{Known?.Name ?? "NEW"}: {Failure.Judge}, {Failure.Rule}";

    /// <summary>Finds the causes of the first failure of each judge. Later ones mostly follow from those.</summary>
    /// <remarks>
    /// A failure counts as known only if it vanishes when the run is repeated without the troubles of a known fault. That repetition
    /// is judged in the same way, so a known fault does not hide what the other troubles of its seed would find.
    /// </remarks>
    public static List<Diagnosis> Make(SwarmResult run, IReadOnlyList<KnownFault> knownFaults)
    {
        var failures = run.Failures.DistinctBy(failure => failure.Judge).ToList();
        if (failures is []) return [];

        if (knownFaults.FirstOrDefault(known => known.MayExplain(failures[0], run)) is not { } suspect)
            return failures.ConvertAll(failure => new Diagnosis(run, failure, Known: null));

        var rest = run.RepeatWithout(suspect.Causes);
        var vanished = failures.Where(failure => Lacks(rest, failure));
        return [.. vanished.Select(failure => new Diagnosis(run, failure, Blame(failure))), .. Make(rest, knownFaults)];

        KnownFault? Blame(SwarmFailure failure) => suspect.MayExplain(failure, run)
            ? suspect
            : knownFaults.FirstOrDefault(known => known.MayExplain(failure, run) && Lacks(run.RepeatWithout(known.Causes), failure));
    }

    private static bool Lacks(SwarmResult run, SwarmFailure failure) => run.Failures.All(other => other.Rule != failure.Rule);
}
