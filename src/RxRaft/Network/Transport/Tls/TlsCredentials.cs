using System.Linq;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace RxRaft.Transport;

/// <summary>The certificate of this node and the authorities that it trusts. Immutable: a renewal replaces the whole object.</summary>
internal sealed class TlsCredentials
{
    public TlsCredentials(TlsOptions options, DateTimeOffset now)
    {
        Options  = options;
        Context  = SslStreamCertificateContext.Create(options.LoadedCertificate, options.IntermediateCertificates, offline: true);
        OwnChain = Verify(options.LoadedCertificate, options.IntermediateCertificates, now);
        Revocations = options.RevocationMode == X509RevocationMode.NoCheck ? null : new(CreateChainPolicy);
    }

    public TlsOptions Options { get; }

    public SslStreamCertificateContext Context { get; }

    /// <summary>The result of checking this node's certificate against its own authorities, at the time of loading.</summary>
    public VerifiedChain OwnChain { get; }

    /// <summary>Null if the options ask for no such checks.</summary>
    public RevocationChecks? Revocations { get; }

    public X509ChainPolicy CreateChainPolicy(DateTimeOffset now)
    {
        var policy = Options.CreateOfflineChainPolicy();
        (policy.RevocationMode, policy.VerificationTime) = (Options.RevocationMode, now.LocalDateTime);
        return policy;
    }

    /// <summary>Checks a certificate outside a handshake. Omits the check for revocation, which may wait for the network.</summary>
    public VerifiedChain Verify(X509Certificate2 certificate, X509Certificate2Collection intermediates, DateTimeOffset now)
    {
        using var chain = new X509Chain { ChainPolicy = CreateChainPolicy(now) };
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        var isTrusted = chain.Build(certificate);
        return VerifiedChain.Create(certificate, chain, isTrusted);
    }
}

/// <summary>The result of checking a certificate.</summary>
/// <param name="Certificates">The certificate, followed by those of its issuers that were found.</param>
/// <param name="Problem">Why it is not trusted, with its subject, issuer and dates.</param>
internal sealed record VerifiedChain(X509Certificate2Collection Certificates, Option<string> Problem)
{
    /// <summary>The certificate whose expiry ends the validity of the chain.</summary>
    public X509Certificate2 FirstToExpire { get; } = Certificates.MinBy(certificate => certificate.NotAfter)!;

    /// <summary>Copies the certificates, because <see cref="SslStream"/> disposes of those in its chain.</summary>
    /// <param name="usage">The role for which the chain was checked, if any.</param>
    public static VerifiedChain Create(X509Certificate certificate, X509Chain? chain, bool isTrusted, CertificateUsage? usage = null)
    {
        var issuers = chain?.ChainElements.Skip(1).ToList() ?? [];
        X509Certificate2Collection copies = [Copy(certificate), .. issuers.Select(issuer => Copy(issuer.Certificate))];
        if (isTrusted) return new(copies, None);

        var problems = (chain?.ChainStatus ?? []).Where(IsOtherThanUsage)
            .Select(status => $"{status.Status}, {status.StatusInformation.Trim()}")
            .Concat(issuers.Where(issuer => issuer.ChainElementStatus.Any(IsOtherThanUsage))
                .Select(issuer => $"the cause is its authority {NodeCertificate.DescribeCertificate(issuer.Certificate)}"));
        if (chain is not null && usage?.DescribeMissing(chain) is { } missing) problems = problems.Append(missing);
        return new(
            copies, $"The certificate {NodeCertificate.DescribeCertificate(copies[0])} is not accepted: {string.Join("; ", problems)}");

        bool IsOtherThanUsage(X509ChainStatus status) => usage is null || status.Status != X509ChainStatusFlags.NotValidForUsage;

        static X509Certificate2 Copy(X509Certificate original) => X509CertificateLoader.LoadCertificate(original.GetRawCertData());
    }
}
