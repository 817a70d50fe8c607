using System.Collections.Generic;
using System.Globalization;

namespace RxRaft.Coordination;

/// <summary>Names a partition in a <see cref="Fence"/>, and checks its owner. Jobs and singleton services are partitions.</summary>
internal static class PartitionFence
{
    public static string GetResource(string group, int partition) => TextFormat.Invariant($"{partition}/{group}");

    /// <remarks>An owner that has been asked to hand the partition over still has it, so its cleanup can propose commands.</remarks>
    public static bool IsHeld(WorkerTable table, Fence fence)
    {
        if (fence.Resource.Split('/', 2) is not [var number, var name]) return false;
        if (!int.TryParse(number, CultureInfo.InvariantCulture, out var partition)) return false;
        if (table.Groups.GetValueOrDefault(name) is not { } group) return false;
        if (group.GetRecord(partition) is not { Owner: { } owner, Assignment: { } assignment }) return false;

        return assignment.Token == fence.Token && table.Leases.IsOpen(table.GetLease(group.Members[owner]));
    }
}
