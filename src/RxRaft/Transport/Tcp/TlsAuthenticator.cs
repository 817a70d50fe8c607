using System.IO;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Threading;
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

    /// <summary>Returns why the peer of an established connection is no longer trusted. Call it from one thread.</summary>
    public Option<string> FindTrustProblem(TlsStream stream) => stream.CheckPeerAgain(credentials, clock.GetUtcNow());

    /// <summary>Authenticates an outbound connection.</summary>
    /// <exception cref="ConnectionRejectedException">The peer has no valid certificate, or that of another node.</exception>
    /// <exception cref="IOException">The connection broke during the TLS handshake.</exception>
    /// <remarks>A remote client does not know the peer yet. It calls <see cref="RequireCertificateOf"/> when it does.</remarks>
    public async Task<Stream> AuthenticateAsClientAsync(Stream networkStream, NodeId? peer, CancellationToken cancellationToken)
    {
        var sslStream = new TlsStream(networkStream, credentials);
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
            }, cancellationToken).ConfigureAwait(false);
        }
        catch (AuthenticationException failure)
        {
            throw CreateRejection(sslStream, failure);
        }
        catch (IOException failure)
        {
            throw new IOException($"{HandshakeFailed}: {failure.Message}", failure);
        }

        if (peer is { } expected) RequireCertificateOf(sslStream, expected);
        return sslStream;
    }

    /// <summary>
    /// Authenticates an inbound connection. Blocks. The caller checks with <see cref="FindNameProblem"/> to which node the
    /// certificate belongs, when it has received the id of the peer.
    /// </summary>
    /// <exception cref="ConnectionRejectedException">The peer has no valid certificate, or the TLS handshake failed.</exception>
    public TlsStream AuthenticateAsServer(Stream networkStream)
    {
        var sslStream = new TlsStream(networkStream, credentials);
        try
        {
            sslStream.AuthenticateAsServer(new SslServerAuthenticationOptions
            {
                ServerCertificateContext  = sslStream.Credentials.Context,
                ClientCertificateRequired = true,
                EnabledSslProtocols       = SslProtocols.Tls13,
                CertificateChainPolicy    = sslStream.Credentials.CreateChainPolicy(clock.GetUtcNow()),
                AllowTlsResume            = false,
                AllowRenegotiation        = false,
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) => sslStream.CheckPeer(certificate, chain, errors),
            });
            return sslStream;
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

    /// <summary>Checks that the certificate of the remote side belongs to the given node.</summary>
    /// <exception cref="ConnectionRejectedException">The certificate belongs to another node.</exception>
    public void RequireCertificateOf(SslStream sslStream, NodeId peer)
    {
        if (FindNameProblem(sslStream, peer) is { } problem)
            throw new ConnectionRejectedException(ConnectionRejectionReason.WrongCertificate, problem);
    }

    /// <summary>Says why the certificate of the remote side does not belong to the given node; null if it does.</summary>
    public string? FindNameProblem(SslStream sslStream, NodeId peer)
    {
        using var certificate = new X509Certificate2(sslStream.RemoteCertificate!);
        return NodeCertificate.IsForNode(certificate, cluster, peer) ? null
            : $"The certificate names {NodeCertificate.DescribeNames(certificate)}; expected {peer} of cluster {cluster}. "
              + $"It is {NodeCertificate.DescribeCertificate(certificate)}";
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
