using System.IO;
using System.Net.Security;
using System.Security.Authentication;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>Performs the TLS 1.3 handshake with certificates on both sides. The certificates name nodes, not hosts.</summary>
internal sealed class TlsAuthenticator(TlsOptions options, ClusterId cluster, TimeProvider clock)
{
    private const string HandshakeFailed = "The TLS handshake failed; the peer may run without TLS";

    private volatile TlsCredentials credentials = new(options, clock.GetUtcNow());

    /// <summary>The certificates for new connections. <see cref="CertificateMonitor"/> replaces them.</summary>
    public TlsCredentials Credentials { get => credentials; set => credentials = value; }

    /// <summary>The likely reason if the peer closes the connection during the handshake. The exact one is in the peer's log.</summary>
    public string LikelyDisconnectReason =>
        NodeCertificate.FindDateProblem(credentials.Options.Certificate, clock.GetUtcNow()).Case is string problem
            ? $"this node's certificate {problem}"
            : $"it may not trust this node's certificate {OwnCertificate}, or may expect another node";

    private string OwnCertificate => NodeCertificate.DescribeCertificate(credentials.Options.Certificate);

    /// <summary>Authenticates an outbound connection.</summary>
    /// <exception cref="ConnectionRejectedException">The peer has no valid certificate.</exception>
    /// <exception cref="IOException">The connection broke during the TLS handshake.</exception>
    public async Task AuthenticateAsClientAsync(TlsStream sslStream, NodeId? peer)
    {
        try
        {
            await sslStream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost               = peer is { } target ? NodeCertificate.GetDnsName(cluster, target) : "",
                ClientCertificateContext = sslStream.Credentials.Context,
                EnabledSslProtocols      = SslProtocols.Tls13,
                CertificateChainPolicy   = sslStream.Credentials.CreateChainPolicy(clock.GetUtcNow()),
                AllowTlsResume           = false,               // a resumed session presents no certificates
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) => sslStream.CheckPeer(certificate, chain, errors),
            }).ConfigureAwait(false);
        }
        catch (AuthenticationException failure)
        {
            throw CreateRejection(sslStream, failure);
        }
        catch (IOException failure)
        {
            throw new IOException($"{HandshakeFailed}: {failure.Message}", failure);
        }
    }

    /// <summary>Authenticates an inbound connection.</summary>
    /// <exception cref="ConnectionRejectedException">The peer has no valid certificate, or the TLS handshake failed.</exception>
    public async Task AuthenticateAsServerAsync(TlsStream sslStream)
    {
        try
        {
            await sslStream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
            {
                ServerCertificateContext  = sslStream.Credentials.Context,
                ClientCertificateRequired = true,
                EnabledSslProtocols       = SslProtocols.Tls13,
                CertificateChainPolicy    = sslStream.Credentials.CreateChainPolicy(clock.GetUtcNow()),
                AllowTlsResume            = false,
                AllowRenegotiation        = false,
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) => sslStream.CheckPeer(certificate, chain, errors),
            }).ConfigureAwait(false);
        }
        catch (AuthenticationException failure)
        {
            throw CreateRejection(sslStream, failure);
        }
        catch (Exception failure) when (failure is IOException or System.ComponentModel.Win32Exception)
        {
            throw new ConnectionRejectedException(
                ConnectionRejectionReason.TlsFailed, $"{HandshakeFailed}, or {LikelyDisconnectReason}: {failure.Message}", failure);
        }
    }

    /// <remarks>Names both certificates, because a node that rejects all others is usually the one with the wrong authority.</remarks>
    private ConnectionRejectedException CreateRejection(TlsStream stream, AuthenticationException failure) => new(
        ConnectionRejectionReason.TlsFailed,
        stream switch
        {
            { PeerChain.Problem.Case: string problem } => $"{problem}. This node has {OwnCertificate}",
            { HasCheckedPeer: true, PeerChain: null } => "The peer presented no certificate",
            _ => $"{HandshakeFailed}, or {LikelyDisconnectReason}: {failure.Message} {failure.InnerException?.Message}".TrimEnd(),
        },
        failure);
}
