using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RxRaft.Transport;

/// <summary>The other side of one TLS connection. It keeps the certificates of the handshake, which TLS never checks again.</summary>
/// <remarks>The handshake accepts every peer. Its caller must check <see cref="Chain"/> before it uses the connection.</remarks>
/// <param name="credentials">Those of this side at the handshake.</param>
internal sealed class TlsPeer(TlsCredentials credentials)
{
    private TlsCredentials verifiedWith = credentials;

    /// <summary>Null if the peer has not presented a certificate. <see cref="NodeCertificate"/> checks its name.</summary>
    public VerifiedChain? Chain { get; private set; }

    /// <summary>Returns the options for a handshake in which this side is the client.</summary>
    public SslClientAuthenticationOptions CreateClientOptions(string targetHost, DateTimeOffset now) => new()
    {
        TargetHost               = targetHost,
        ClientCertificateContext = verifiedWith.Context,
        EnabledSslProtocols      = TlsPolicy.GetOfferedVersions(verifiedWith.Options.MinimumVersion),
        CertificateChainPolicy   = verifiedWith.CreateChainPolicy(now),
        AllowTlsResume           = false,               // a resumed session presents no certificates
        AllowRenegotiation       = false,
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            TryRecord(certificate, chain, errors, CertificateUsage.Server),
    };

    /// <summary>Returns the options for a handshake in which this side is the server.</summary>
    public SslServerAuthenticationOptions CreateServerOptions(DateTimeOffset now) => new()
    {
        ServerCertificateContext  = verifiedWith.Context,
        ClientCertificateRequired = true,
        EnabledSslProtocols       = TlsPolicy.GetOfferedVersions(verifiedWith.Options.MinimumVersion),
        CertificateChainPolicy    = verifiedWith.CreateChainPolicy(now),
        AllowTlsResume            = false,
        AllowRenegotiation        = false,
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            TryRecord(certificate, chain, errors, CertificateUsage.Client),
    };

    /// <summary>Returns why the peer is not trusted. Call it only if there is a chain, and from one thread at a time.</summary>
    /// <remarks>A refusal is final, because only the handshake checks the usage and the revocation of a certificate.</remarks>
    public Option<string> CheckAgain(TlsCredentials current, DateTimeOffset now)
    {
        var isOutdated = current != verifiedWith || now > Chain!.FirstToExpire.NotAfter;
        if (Chain!.Problem.IsNone && isOutdated)
            (Chain, verifiedWith) = (current.Verify(Chain.Certificates[0], Chain.Certificates, now), current);

        return Chain.Problem;
    }

    /// <returns>False if the peer has changed its certificate.</returns>
    private bool TryRecord(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, CertificateUsage usage)
    {
        if (Chain is { } known) return known.Certificates[0].RawDataMemory.Span.SequenceEqual(certificate?.GetRawCertData());
        if (certificate is null) return true;

        var isTrusted = (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
        Chain = VerifiedChain.Create(certificate, chain, isTrusted, usage);
        return true;
    }
}
