namespace RxRaft.Verification.ModelChecking;

/// <summary>The start ids of the model: instead of a random number, the node and the number of its start.</summary>
/// <remarks>
/// The algorithm needs only that they differ. A new disk gets the id of its first start. Every start counts as a crash, a wipe or a
/// return, so the bounds keep the number of ids finite. An id does not depend on the order in which different nodes have started, and
/// it can be renamed with its node, which symmetry reduction needs. A number that the algorithm derives from these ids keeps its
/// value in every permutation: that can only prevent a reduction, and never merges states that behave differently.
/// </remarks>
internal static class StartIds
{
    private const ulong Marker = 0x57A7;
    private const int MarkerShift = 48;
    private const int NodeShift = 16;

    /// <param name="node">A node with an id below 2^32.</param>
    /// <param name="number">Number of the start, from 1, counted over all disks of the node.</param>
    public static ulong Create(NodeId node, ulong number) => Marker << MarkerShift | node.Value << NodeShift | number;

    /// <summary>Returns the id of the same start of the renamed node. Any other number stays as it is.</summary>
    public static ulong Rename(ulong startId, Func<NodeId, NodeId> rename) => startId >> MarkerShift == Marker
        ? Create(rename(new NodeId((uint)(startId >> NodeShift))), (ushort)startId)
        : startId;
}
