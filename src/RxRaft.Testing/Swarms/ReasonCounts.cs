using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>
/// Counts how often each <see cref="Reason"/> occurred. Every branch of the algorithm has its own reason, so this is the
/// branch coverage of a run.
/// </summary>
/// <remarks>The causes inside a reason, such as <see cref="StepDownCause"/>, are counted too.</remarks>
internal sealed record ReasonCounts
{
    /// <summary>No reason has occurred.</summary>
    public static readonly ReasonCounts Empty = new(Map<string, long>());

    private readonly Map<string, long> counts;

    private ReasonCounts(Map<string, long> counts) => this.counts = counts;

    /// <summary>The names of all reasons and causes, in alphabetical order.</summary>
    public static Seq<string> AllNames { get; } = toSeq(
        GetCaseNames(typeof(Reason)).Concat(GetCaseNames(typeof(VoteRejectionCause))).Concat(GetCaseNames(typeof(StepDownCause)))
            .Concat(Enum.GetNames<IgnoreCause>().Select(cause => $"{nameof(IgnoreCause)}.{cause}"))
            .Order(StringComparer.Ordinal).ToArray());

    /// <summary>The names that occurred, each with its count.</summary>
    public Seq<(string Name, long Count)> Occurred =>
        AllNames.Map(name => (Name: name, Count: counts.Find(name).IfNone(0))).Filter(entry => entry.Count > 0).Strict();

    /// <summary>The names that never occurred.</summary>
    public Seq<string> NeverOccurred => AllNames.Filter(name => !counts.ContainsKey(name)).Strict();

    /// <summary>Returns the sum of both counts.</summary>
    public static ReasonCounts operator +(ReasonCounts left, ReasonCounts right)
    {
        ArgumentNullException.ThrowIfNull(left);
        ArgumentNullException.ThrowIfNull(right);
        return new(right.counts.Fold(left.counts, (sum, name, count) =>
            sum.AddOrUpdate(name, sum.Find(name).IfNone(0) + count)));
    }

    /// <inheritdoc cref="op_Addition"/>
    public static ReasonCounts Add(ReasonCounts left, ReasonCounts right) => left + right;

    /// <summary>Starts counting the reasons of all nodes of a cluster.</summary>
    /// <returns>A function that returns the counts up to the moment of its call.</returns>
    public static Func<ReasonCounts> StartCounting(SimulatedCluster cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var counts = new Dictionary<string, long>();
        cluster.Events.Subscribe(currentEvent =>
        {
            var reasons = currentEvent switch
            {
                SimulationEvent.Started started => started.Transition.Reasons,
                SimulationEvent.Stepped stepped => stepped.Transition.Reasons,
                _ => [],
            };
            foreach (var reason in reasons)
                foreach (var name in GetNames(reason)) counts[name] = counts.GetValueOrDefault(name) + 1;
        });
        return () => new(toMap(counts.Select(entry => (entry.Key, entry.Value))));
    }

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
