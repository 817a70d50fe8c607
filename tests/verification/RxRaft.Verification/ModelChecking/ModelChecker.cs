using System.Threading;

namespace RxRaft.Verification.ModelChecking;

/// <summary>
/// Explicit-state model checker: explores all states that a cluster can reach within bounds, for every order of messages, lost
/// and duplicated messages, expired timeouts, crashes and wiped disks.
/// </summary>
/// <remarks>
/// <para>
/// The search is breadth-first and boots and steps its nodes as a real process does. In every state it checks: the properties of
/// Figure 3.2; that there is only one cluster; that only the recorded disk of a voter counts; one vote per term, across crashes;
/// that nodes send nothing that depends on data not yet durable; the invariants of the step function; that the quorums of
/// successive configurations overlap; and that reads return everything that was committed when they were requested.
/// </para>
/// <para>
/// Three techniques make the search fast. First, a state is a combination of components (a node with its persistent state, a
/// message, the committed log), of which there are few. The real step function computes the reaction of a node to an input
/// once; then the result is cached. Second, the fingerprint of a state is the sum of the fingerprints of its components, so a
/// step changes only a few terms of the sum. This is done for each permutation of the nodes, and the minimum represents all
/// permutations (symmetry reduction). Third, actions that cannot make a difference are skipped: a lost message is one that
/// stays in flight, a crashed node is one that takes no steps, and replies that will be ignored are dropped.
/// </para>
/// <para>
/// The model abstracts from the following, which is therefore not checked: real time (leases, and whether timeouts are long
/// enough: any timeout can expire at any time at any node); slow storage (a write is durable at once, unless the node crashes
/// before it, and a node takes no steps during a write); slow state machines; snapshot contents; forwarded proposals;
/// addresses; nodes with different timeouts or levels; restored backups; an operator's bootstrap. The model allows more
/// behaviours than a real cluster, so check whether a counterexample is realistic. But no rule of the algorithm itself depends on
/// durations.
/// </para>
/// </remarks>
internal static class ModelChecker
{
    /// <summary>Searches until all states are explored, a violation is found, or a bound of the search is reached.</summary>
    /// <param name="options">The cluster to check, and the bounds.</param>
    /// <param name="cancellationToken">Stops the search. The result then covers the states found so far.</param>
    /// <exception cref="ArgumentException">An option is invalid. The message names it and its value.</exception>
    public static CheckResult Run(CheckOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var problems = options.Problems;
        if (!problems.IsEmpty) throw new ArgumentException(string.Join("; ", problems), nameof(options));

        return new BreadthFirstSearch(options).Run(cancellationToken);
    }
}
