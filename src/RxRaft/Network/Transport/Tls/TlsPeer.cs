using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>The other side of one TLS connection. It keeps the certificates of the handshake, which TLS never checks again.</summary>
/// <remarks>The handshake accepts every peer. Check <see cref="Chain"/> before you use the connection.</remarks>
/// <param name="credentials">The credentials of this side at the handshake.</param>
internal sealed class TlsPeer(TlsCredentials credentials)
{
    private readonly Lock gate = new();
    private (VerifiedChain Chain, TlsCredentials Credentials)? lastTrusted;
    private Task<Option<string>>? revocation;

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

    /// <summary>Returns why the peer is not trusted. Call it only if there is a chain. It never waits for the network.</summary>
    /// <remarks>
    /// A refusal at the handshake is final, because only that checks the usage of a certificate. A revocation is final too. One call starts
    /// the search for it, and a later one returns it.
    /// </remarks>
    public Option<string> CheckAgain(TlsCredentials current, DateTimeOffset now)
    {
        if (Chain!.Problem.IsSome) return Chain.Problem;

        lock (gate) return FindRevocation(Chain, current, now) is { IsSome: true } revoked ? revoked : Verify(Chain, current, now);
    }

    /// <summary>The result of <see cref="CheckAgain"/>, for a package that does not reference LanguageExt.</summary>
    public string? FindTrustProblem(TlsCredentials current, DateTimeOffset now) => CheckAgain(current, now).Case as string;

    private Option<string> FindRevocation(VerifiedChain chain, TlsCredentials current, DateTimeOffset now)
    {
        if (revocation is { IsCompleted: false }) return None;
        if (revocation is { IsCompletedSuccessfully: true, Result.IsSome: true }) return revocation.Result;

        revocation = current.Revocations?.CheckAsync(chain, now);
        return None;
    }

    private Option<string> Verify(VerifiedChain chain, TlsCredentials current, DateTimeOffset now)
    {
        var (trusted, trustedBy) = lastTrusted ?? (chain, credentials);
        if (current == trustedBy && now <= trusted.FirstToExpire.NotAfter) return None;

        var result = current.Verify(chain.Certificates[0], chain.Certificates, now);
        if (result.Problem.IsNone) lastTrusted = (result, current);
        return result.Problem;
    }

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
