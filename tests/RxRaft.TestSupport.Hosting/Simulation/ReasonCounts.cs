using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Linq;
using LanguageExt;
using RxRaft.Protocol;
using RxRaft.Testing;
using static LanguageExt.Prelude;

namespace RxRaft.TestSupport;

/// <summary>
/// Counts how often each <see cref="Reason"/> occurred. Every branch of the algorithm has its own reason, so this is the
/// branch coverage of some runs. Thread-safe.
/// </summary>
/// <remarks>The causes inside a reason, such as <see cref="StepDownCause"/>, are counted too.</remarks>
internal sealed class ReasonCounts
{
    private readonly ConcurrentDictionary<string, long> counts = [];

    /// <summary>The names of all reasons and causes, in alphabetical order.</summary>
    public static Seq<string> AllNames { get; } = toSeq(
        GetCaseNames(typeof(Reason)).Concat(GetCaseNames(typeof(VoteRejectionCause))).Concat(GetCaseNames(typeof(StepDownCause)))
            .Concat(Enum.GetNames<IgnoreCause>().Select(cause => $"{nameof(IgnoreCause)}.{cause}"))
            .Order(StringComparer.Ordinal).ToArray());

    /// <summary>The names that occurred, each with its count.</summary>
    public Seq<(string Name, long Count)> Occurred =>
        AllNames.Map(name => (Name: name, Count: counts.GetValueOrDefault(name))).Filter(entry => entry.Count > 0).Strict();

    /// <summary>The names that never occurred.</summary>
    public Seq<string> NeverOccurred => AllNames.Filter(name => !counts.ContainsKey(name)).Strict();

    /// <summary>Starts counting the reasons of all nodes of a cluster.</summary>
    public void Attach(SimulatedCluster cluster) => cluster.Events.Subscribe(currentEvent =>
    {
        var reasons = currentEvent switch
        {
            SimulationEvent.Started started => started.Transition.Reasons,
            SimulationEvent.Stepped stepped => stepped.Transition.Reasons,
            _ => [],
        };
        foreach (var reason in reasons)
            foreach (var name in GetNames(reason)) counts.AddOrUpdate(name, 1, static (_, count) => count + 1);
    });

    /// <summary>Returns the name of a reason, and that of its cause if it has one.</summary>
    private static Seq<string> GetNames(Reason reason)
    {
        var cause = reason switch
        {
            Reason.VoteRejected rejected => GetName(rejected.Cause),
            Reason.PreVoteRejected rejected => GetName(rejected.Cause),
            Reason.SteppedDown steppedDown => GetName(steppedDown.Cause),
            Reason.MessageIgnored ignored => $"{nameof(IgnoreCause)}.{ignored.Cause}",
            _ => "",
        };
        return cause.Length == 0 ? Seq1(GetName(reason)) : Seq(GetName(reason), cause);
    }

    private static string GetName(object unionCase) => $"{unionCase.GetType().DeclaringType!.Name}.{unionCase.GetType().Name}";

    private static IEnumerable<string> GetCaseNames(Type union) =>
        union.GetNestedTypes().Where(union.IsAssignableFrom).Select(type => $"{union.Name}.{type.Name}");
}
