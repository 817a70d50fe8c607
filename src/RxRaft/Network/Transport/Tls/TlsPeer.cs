using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RxRaft.Transport;

/// <summary>The other side of one TLS connection. It keeps the certificates of the handshake, which TLS never checks again.</summary>
/// <remarks>The handshake accepts every peer. Check <see cref="Chain"/> before you use the connection.</remarks>
/// <param name="credentials">The credentials of this side at the handshake.</param>
internal sealed class TlsPeer(TlsCredentials credentials)
{
    private (VerifiedChain Chain, TlsCredentials Credentials)? lastTrusted;

    /// <summary>The result of the handshake; null if the peer has presented no certificate. No name has been checked.</summary>
    public VerifiedChain? Chain { get; private set; }

    /// <summary>Returns the options for a handshake in which this side is the client.</summary>
    public SslClientAuthenticationOptions CreateClientOptions(string targetHost, DateTimeOffset now) => new()
    {
        TargetHost               = targetHost,
        ClientCertificateContext = credentials.Context,
        EnabledSslProtocols      = TlsPolicy.GetOfferedVersions(credentials.Options.MinimumVersion),
        CertificateChainPolicy   = credentials.CreateChainPolicy(now),
        AllowTlsResume           = false,               // a resumed session presents no certificates
        AllowRenegotiation       = false,
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            TryRecord(certificate, chain, errors, CertificateUsage.Server),
    };

    /// <summary>Returns the options for a handshake in which this side is the server.</summary>
    public SslServerAuthenticationOptions CreateServerOptions(DateTimeOffset now) => new()
    {
        ServerCertificateContext  = credentials.Context,
        ClientCertificateRequired = true,
        EnabledSslProtocols       = TlsPolicy.GetOfferedVersions(credentials.Options.MinimumVersion),
        CertificateChainPolicy    = credentials.CreateChainPolicy(now),
        AllowTlsResume            = false,
        AllowRenegotiation        = false,
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            TryRecord(certificate, chain, errors, CertificateUsage.Client),
    };

    /// <summary>Returns why the peer is not trusted. Call it only if there is a chain, and from one thread at a time.</summary>
    /// <remarks>A refusal at the handshake is final, because only that checks the usage and the revocation of a certificate.</remarks>
    public Option<string> CheckAgain(TlsCredentials current, DateTimeOffset now)
    {
        if (Chain!.Problem.IsSome) return Chain.Problem;

        var (trusted, trustedBy) = lastTrusted ?? (Chain, credentials);
        if (current == trustedBy && now <= trusted.FirstToExpire.NotAfter) return None;

        var result = current.Verify(Chain.Certificates[0], Chain.Certificates, now);
        if (result.Problem.IsNone) lastTrusted = (result, current);
        return result.Problem;
    }

    /// <summary>The result of <see cref="CheckAgain"/>, for a package that does not reference LanguageExt.</summary>
    public string? FindTrustProblem(TlsCredentials current, DateTimeOffset now) => CheckAgain(current, now).Case as string;

    /// <returns>False if the peer has changed its certificate. True does not mean that it is trusted.</returns>
    private bool TryRecord(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors, CertificateUsage usage)
    {
        if (Chain is { } known) return known.Certificates[0].RawDataMemory.Span.SequenceEqual(certificate?.GetRawCertData());
        if (certificate is null) return true;

        var isTrusted = (errors & ~SslPolicyErrors.RemoteCertificateNameMismatch) == SslPolicyErrors.None;
        Chain = VerifiedChain.Create(certificate, chain, isTrusted, usage);
        return true;
    }
}
