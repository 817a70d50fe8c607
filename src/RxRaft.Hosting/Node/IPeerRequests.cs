using System.Collections.Generic;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>Carries the requests of operators, and renewals of leases, between nodes. Thread-safe.</summary>
internal interface IPeerRequests
{
    /// <inheritdoc cref="TcpTransport.PeerAddresses"/>
    IReadOnlyDictionary<NodeId, string> Addresses { get; }

    /// <summary>Sets the function that returns the reply to a request of a peer.</summary>
    void Serve(Func<NodeId, byte[], Task<byte[]>> reply);

    /// <summary>Sets the function that returns the reply to a renewal, for the name of a state machine.</summary>
    void ServeRenewals(Func<string, byte[], byte[]> renew);

    /// <inheritdoc cref="OperatorChannel.RenewAsync"/>
    Task<byte[]?> RenewAsync(NodeId peer, string machineName, byte[] request, CancellationToken cancellationToken);

    /// <inheritdoc cref="OperatorChannel.GetSilence"/>
    TimeSpan? GetSilence(NodeId peer);

    /// <inheritdoc cref="OperatorChannel.RequestAsync"/>
    Task<byte[]?> RequestAsync(NodeId peer, byte[] request, CancellationToken cancellationToken);
}

/// <summary>Carries those requests over the TCP connections between nodes.</summary>
internal sealed class TcpPeerRequests(TcpTransport transport) : IPeerRequests
{
    public IReadOnlyDictionary<NodeId, string> Addresses => transport.PeerAddresses;

    public void Serve(Func<NodeId, byte[], Task<byte[]>> reply) => transport.Operators.Handler = reply;

    public void ServeRenewals(Func<string, byte[], byte[]> renew) => transport.Operators.RenewalHandler = renew;

    public Task<byte[]?> RenewAsync(NodeId peer, string machineName, byte[] request, CancellationToken cancellationToken) =>
        transport.Operators.RenewAsync(peer, machineName, request, cancellationToken);

    public TimeSpan? GetSilence(NodeId peer) => transport.Operators.GetSilence(peer);

    public Task<byte[]?> RequestAsync(NodeId peer, byte[] request, CancellationToken cancellationToken) =>
        transport.Operators.RequestAsync(peer, request, cancellationToken);
}
