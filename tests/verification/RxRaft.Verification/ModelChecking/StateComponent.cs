namespace RxRaft.Verification.ModelChecking;

/// <summary>
/// A component of cluster states: a node, a message or the committed log. Equal components share one instance, see
/// <see cref="ComponentTable{T}"/>.
/// </summary>
/// <param name="id">Index in the table, from 0.</param>
/// <param name="fingerprints">The component's fingerprint for each permutation of the nodes.</param>
internal abstract class StateComponent(int id, ulong[] fingerprints)
{
    public int Id => id;

    public ulong[] Fingerprints => fingerprints;
}
