using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Verification;

/// <summary>An item of the service's state.</summary>
internal sealed record Booking(string Id, long Cents);

/// <summary>Compares the final states of the nodes with each other, and with what the clients were told.</summary>
/// <param name="Lost">Acknowledged bookings that some node does not have at the acknowledged position.</param>
/// <param name="Duplicated">Bookings that some node has more than once.</param>
/// <param name="Unexpected">Bookings that some node has, although they were rejected or have failed.</param>
/// <param name="AreReplicasEqual">Whether all nodes have the same bookings, with the same amounts.</param>
internal sealed record LedgerAudit(int Lost, int Duplicated, int Unexpected, bool AreReplicasEqual)
{
    public bool IsClean => this is (0, 0, 0, true);

    public static LedgerAudit Create(IReadOnlyDictionary<string, int> acknowledged, params IReadOnlyList<Booking[]> replicas) => new(
        acknowledged.Count(booking => replicas.Any(replica => replica.ElementAtOrDefault(booking.Value)?.Id != booking.Key)),
        replicas.SelectMany(replica => replica.CountBy(booking => booking.Id)).Where(id => id.Value > 1).DistinctBy(id => id.Key).Count(),
        replicas.SelectMany(replica => replica).Select(booking => booking.Id).Except(acknowledged.Keys).Count(),
        replicas.All(replica => replica.SequenceEqual(replicas[0])));
}
