using System.IO;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RxRaft.Transport;

/// <summary>A TLS connection that remembers the certificates of its handshake. TLS itself never checks them again.</summary>
internal sealed class TlsStream(Stream networkStream, TlsCredentials credentials) : SslStream(networkStream, leaveInnerStreamOpen: false)
{
    private TlsCredentials verifiedWith = credentials;

    /// <summary>The credentials of this node at the handshake.</summary>
    public TlsCredentials Credentials { get; } = credentials;

    /// <summary>Null if the peer has not presented a certificate.</summary>
    public VerifiedChain? PeerChain { get; private set; }

    /// <summary>Records whether the certificate has a valid chain. <see cref="IRemoteCertificate"/> checks its name.</summary>
    /// <returns>Whether the handshake may continue. That does not mean trust: <see cref="TlsAuthenticator"/> decides afterwards.</returns>
    public bool RecordPeer(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        // The certificate of a connection must never change.
        if (PeerChain is { } known) return known.Certificates[0].RawDataMemory.Span.SequenceEqual(certificate?.GetRawCertData());
        if (certificate is null) return true;

        var isTrusted = (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
        PeerChain = VerifiedChain.Create(certificate, chain, isTrusted, IsServer ? CertificateUsage.Client : CertificateUsage.Server);
        return true;
    }

    /// <summary>Returns why the peer is no longer trusted. Call it after the handshake, from one thread.</summary>
    public Option<string> CheckPeerAgain(TlsCredentials current, DateTimeOffset now)
    {
        var chain = PeerChain!;
        if (current != verifiedWith || now > chain.FirstToExpire.NotAfter)
            (chain, verifiedWith) = (current.Verify(chain.Certificates[0], chain.Certificates, now), current);
        PeerChain = chain;
        return chain.Problem;
    }
}
