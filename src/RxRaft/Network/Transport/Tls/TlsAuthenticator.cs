using System.ComponentModel;
using System.IO;
using System.Security.Authentication;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Performs the TLS handshake with certificates on both sides. The certificates name nodes, not hosts.</summary>
/// <remarks>
/// A certificate is rejected after the handshake, before any data. So both sides see both certificates, and can name the wrong one.
/// Within the handshake, that would depend on the versions of TLS and .NET.
/// </remarks>
internal sealed class TlsAuthenticator(TlsOptions options, ClusterName cluster, TimeProvider clock)
{
    private volatile TlsCredentials credentials = new(options, clock.GetUtcNow());

    /// <summary>The certificates for new connections. <see cref="CertificateMonitor"/> replaces them.</summary>
    public TlsCredentials Credentials { get => credentials; set => credentials = value; }

    /// <summary>The likely reason if the peer closes the connection during the handshake. The exact one is in the peer's log.</summary>
    public string LikelyDisconnectReason =>
        NodeCertificate.FindDateProblem(credentials.Options.LoadedCertificate, clock.GetUtcNow()).Case is string problem
            ? $"this node's certificate {problem}"
            : $"it may not trust this node's certificate {OwnCertificate}, or may expect another node";

    private string HandshakeFailed =>
        "The TLS handshake failed; the peer may run without TLS, be stopping, or share no TLS version or cipher suite with this side "
        + $"({nameof(TlsOptions.MinimumVersion)} is {credentials.Options.MinimumVersion} here)";

    private string OwnCertificate => NodeCertificate.DescribeCertificate(credentials.Options.LoadedCertificate);

    /// <summary>Authenticates an outbound connection.</summary>
    /// <exception cref="ConnectionRejectedException">The peer has no valid certificate.</exception>
    /// <exception cref="IOException">The connection broke during the TLS handshake.</exception>
    public async Task AuthenticateAsClientAsync(TlsStream sslStream, NodeId? peer)
    {
        try
        {
            var host = peer is { } target ? NodeCertificate.GetDnsName(cluster, target) : "";
            await sslStream.AuthenticateAsClientAsync(sslStream.Peer.CreateClientOptions(host, clock.GetUtcNow())).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is AuthenticationException or Win32Exception or NotSupportedException)
        {
            throw CreateRejection(sslStream, HandshakeFailed, failure);
        }
        catch (IOException failure)
        {
            throw new IOException($"{HandshakeFailed}: {failure.Message}", failure);
        }

        RequireSecure(sslStream);
    }

    /// <summary>Authenticates an inbound connection.</summary>
    /// <exception cref="ConnectionRejectedException">The peer has no valid certificate, or the TLS handshake failed.</exception>
    public async Task AuthenticateAsServerAsync(TlsStream sslStream)
    {
        try
        {
            await sslStream.AuthenticateAsServerAsync(sslStream.Peer.CreateServerOptions(clock.GetUtcNow())).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is AuthenticationException or Win32Exception or NotSupportedException)
        {
            throw CreateRejection(sslStream, HandshakeFailed, failure);
        }
        catch (IOException failure)
        {
            throw CreateRejection(sslStream, $"{HandshakeFailed}, or {LikelyDisconnectReason}", failure);
        }

        RequireSecure(sslStream);
    }

    private void RequireSecure(TlsStream stream)
    {
        var weakness = TlsPolicy.FindProblem(stream.SslProtocol, stream.NegotiatedCipherSuite, stream.Credentials.Options.MinimumVersion);
        var problem = weakness is not null ? $"The TLS connection is not accepted: {weakness}"
            : stream.Peer.Chain is null ? "The peer presented no certificate"
            : FindChainProblem(stream);
        if (problem is not null) throw new ConnectionRejectedException(ConnectionRejectionReason.TlsFailed, problem);
    }

    private ConnectionRejectedException CreateRejection(TlsStream stream, string likelyReason, Exception failure) => new(
        ConnectionRejectionReason.TlsFailed, FindChainProblem(stream) ?? $"{likelyReason}: {failure.GetBaseException().Message}", failure);

    /// <remarks>Names both certificates, because a node that rejects all others is usually the one with the wrong authority.</remarks>
    private string? FindChainProblem(TlsStream stream) =>
        stream.Peer.Chain?.Problem.Case is string problem ? $"{problem}. This node has {OwnCertificate}" : null;
}
