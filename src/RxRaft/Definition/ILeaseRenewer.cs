using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Renews the leases of a state machine in the memory of the leader, so that no command can delay them. Thread-safe.</summary>
/// <remarks>Requests and replies are serialized. An empty reply means that the renewal needs the log.</remarks>
internal interface ILeaseRenewer
{
    /// <summary>Answers a request that another node has forwarded.</summary>
    byte[] Renew(ReadOnlyMemory<byte> request);

    /// <summary>Answers a request of a remote client. A follower forwards it to its leader.</summary>
    /// <returns>Null if the leases are those of another client.</returns>
    Task<byte[]?> RenewAtLeaderAsync(ReadOnlyMemory<byte> request, Func<Guid, bool> isOwn, CancellationToken cancellationToken);
}
