using System.Collections.Generic;
using System.Linq;
using System.Runtime.Intrinsics;

namespace RxRaft.Verification.ModelChecking;

/// <summary>The nodes of the cluster, and their permutations under which the initial cluster stays the same.</summary>
/// <remarks>
/// Raft treats all nodes alike. So every behaviour of a cluster is also possible with the nodes permuted. A state and its
/// permutations therefore share one canonical fingerprint: the minimum of their fingerprints.
/// </remarks>
internal sealed class NodeSymmetry
{
    private readonly Dictionary<NodeId, int> indexes = [];
    private List<int[]> permutations;

    public NodeSymmetry(Seq<NodeId> nodes, bool useReduction)
    {
        Nodes = [.. nodes];
        for (var i = 0; i < Nodes.Length; i++) indexes.Add(Nodes[i], i);
        permutations = useReduction ? [.. GeneratePermutations(Nodes.Length)] : [[.. Enumerable.Range(0, Nodes.Length)]];
    }

    public NodeId[] Nodes { get; }

    public int PermutationCount => permutations.Count;

    /// <summary>Number of permutations, rounded up to a multiple of the vector length, 4.</summary>
    public int PaddedPermutationCount => (PermutationCount + 3) / 4 * 4;

    public int IndexOf(NodeId node) => indexes[node];

    public bool Contains(NodeId node) => indexes.ContainsKey(node);

    /// <summary>Keeps only the permutations that do not change a fingerprint.</summary>
    /// <param name="computeFingerprint">Computes the fingerprint of everything that must stay the same.</param>
    public void KeepPermutationsPreserving(Func<FingerprintBuilder, UInt128> computeFingerprint)
    {
        var original = computeFingerprint(new FingerprintBuilder(node => node));
        permutations =
            [.. permutations.Where(permutation => computeFingerprint(new FingerprintBuilder(CreateRenaming(permutation))) == original)];
    }

    /// <summary>
    /// Returns the 128-bit fingerprint with the original names of the nodes, and a 64-bit fingerprint for each permutation. The array
    /// has <see cref="PaddedPermutationCount"/> elements; the last ones are 0.
    /// </summary>
    public (UInt128 Key, ulong[] Fingerprints) ComputeFingerprints(Func<FingerprintBuilder, FingerprintBuilder> add)
    {
        var fingerprints = new ulong[PaddedPermutationCount];
        for (var i = 0; i < PermutationCount; i++)
            fingerprints[i] = (ulong)add(new FingerprintBuilder(CreateRenaming(permutations[i]))).Value;
        for (var i = PermutationCount; i < fingerprints.Length; i++) fingerprints[i] = 0;
        return (add(new FingerprintBuilder(node => node)).Value, fingerprints);
    }

    /// <summary>Adds the fingerprints of a component to the sums, for each permutation.</summary>
    public static void AddFingerprints(Span<ulong> sums, ulong[] fingerprints)
    {
        for (var i = 0; i < sums.Length; i += 4)
            (Vector256.Create<ulong>(sums[i..]) + Vector256.Create(fingerprints, i)).CopyTo(sums[i..]);
    }

    /// <summary>Subtracts the fingerprints of a component from the sums, for each permutation.</summary>
    public static void SubtractFingerprints(Span<ulong> sums, ulong[] fingerprints)
    {
        for (var i = 0; i < sums.Length; i += 4)
            (Vector256.Create<ulong>(sums[i..]) - Vector256.Create(fingerprints, i)).CopyTo(sums[i..]);
    }

    /// <summary>Returns the canonical fingerprint of a state. It is never 0.</summary>
    /// <param name="sums">Sum of the fingerprints of all components, for each permutation.</param>
    /// <param name="counterHash">Hash of the parts of the state that do not depend on the names of nodes.</param>
    public ulong GetCanonicalFingerprint(ReadOnlySpan<ulong> sums, ulong counterHash)
    {
        var minimum = sums[0];
        for (var i = 1; i < PermutationCount; i++) minimum = Math.Min(minimum, sums[i]);
        var fingerprint = FingerprintBuilder.Mix(unchecked(FingerprintBuilder.Mix(minimum) + counterHash));
        return fingerprint == 0 ? 1 : fingerprint;
    }

    private Func<NodeId, NodeId> CreateRenaming(int[] permutation) =>
        node => indexes.TryGetValue(node, out var index) ? Nodes[permutation[index]] : node;

    private static IEnumerable<int[]> GeneratePermutations(int count) =>
        count == 0
            ? [[]]
            : GeneratePermutations(count - 1).SelectMany(rest => Enumerable.Range(0, count).Select(position =>
                rest[..position].Append(count - 1).Concat(rest[position..]).ToArray()));
}
