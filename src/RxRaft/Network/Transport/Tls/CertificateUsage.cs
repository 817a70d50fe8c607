using System.ComponentModel;
using System.IO;
using System.IO.Pipelines;
using System.Linq;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Transport;

/// <summary>A role in a TLS handshake, and the extended key usage that a certificate needs for it (RFC 5280, 4.2.1.12).</summary>
/// <param name="Name">The name of the usage.</param>
/// <param name="Oid">Its number.</param>
/// <param name="Purpose">What the owner of the certificate does in this role.</param>
internal sealed record CertificateUsage(string Name, string Oid, string Purpose)
{
    public static readonly CertificateUsage Server = new("serverAuth", "1.3.6.1.5.5.7.3.1", "accept connections");
    public static readonly CertificateUsage Client = new("clientAuth", "1.3.6.1.5.5.7.3.2", "connect to nodes");

    /// <summary>The last handshake that has worked. A starting host validates its options four times.</summary>
    private static volatile HandshakeProbe? lastSuccess;

    /// <summary>Says why a certificate with a private key would fail in handshakes in these roles, apart from trust and dates.</summary>
    public static Option<string> FindProblem(TlsOptions tls, params CertificateUsage[] usages)
    {
        if (!Enum.IsDefined(tls.MinimumVersion))
            return $"{nameof(tls.MinimumVersion)} of TLS is {tls.MinimumVersion}: it must be {TlsVersion.Tls12} or {TlsVersion.Tls13}";

        if (FindMissingRoot(tls) is { } rootless) return rootless;

        var missing = usages.Select(usage => usage.FindMissing(tls)).OfType<string>().ToList();
        if (missing.Count == 0) return Optional(FindNewHandshakeProblem(tls, isServer: usages.Contains(Server)));

        var needed = string.Join(" and ", usages.Select(usage => usage.Name));
        return DescribeUnusable(tls, $"{string.Join(", and ", missing)}. Issue one with {needed}");
    }

    /// <summary>Names the certificate that does not allow this usage; null if the chain was not rejected for its usage.</summary>
    /// <remarks>.NET marks all certificates of such a chain, also the authorities.</remarks>
    public string? DescribeMissing(X509Chain chain)
    {
        if (!chain.ChainStatus.Any(status => status.Status == X509ChainStatusFlags.NotValidForUsage)) return null;

        var certificates = chain.ChainElements.Select(element => element.Certificate).ToList();
        var index = certificates.FindIndex(certificate => certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .Any(extension => extension.EnhancedKeyUsages[Oid] is null));
        var subject = index > 0 ? $"its authority {NodeCertificate.DescribeCertificate(certificates[index])}" : "it";
        return $"{subject} lacks the extended key usage {Name}, which is needed to {Purpose}";
    }

    private static string DescribeUnusable(TlsOptions tls, string problem) =>
        $"The certificate {NodeCertificate.DescribeCertificate(tls.LoadedCertificate)} is unusable: {problem}";

    /// <remarks>.NET trusts a chain only if it ends in a root. So all nodes would start, and then reject each other.</remarks>
    private static string? FindMissingRoot(TlsOptions tls)
    {
        using var chain = new X509Chain { ChainPolicy = tls.CreateOfflineChainPolicy() };
        chain.ChainPolicy.ExtraStore.AddRange(tls.IntermediateCertificates);
        if (chain.Build(tls.LoadedCertificate) || !chain.ChainStatus.Any(status => status.Status == X509ChainStatusFlags.PartialChain))
            return null;

        return chain.ChainElements.Select(element => element.Certificate).FirstOrDefault(tls.CertificateAuthorities.Contains) is { } listed
            ? $"The trusted authority {NodeCertificate.DescribeCertificate(listed)} is an intermediate one, and its root is missing: "
                + $"add that root to the file at {nameof(tls.CertificateAuthorityPath)}, or to {nameof(tls.CertificateAuthorities)}"
            : null;
    }

    /// <summary>Lets the certificate shake hands with itself, because only the TLS library knows which keys it accepts.</summary>
    /// <remarks>It uses any version that the system has. That says nothing about a client, which may have more than a server.</remarks>
    private static string? FindHandshakeProblem(TlsOptions tls, bool isServer)
    {
        var inline = new PipeOptions(
            readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, useSynchronizationContext: false);
        var (up, down) = (new Pipe(inline), new Pipe(inline));
        using SslStream client = new(new PipeEnd(down.Reader, up.Writer)), server = new(new PipeEnd(up.Reader, down.Writer));
        try
        {
            var context = SslStreamCertificateContext.Create(tls.LoadedCertificate, tls.IntermediateCertificates, offline: true);
            var sides = new[]
            {
                server.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
                {
                    ServerCertificateContext  = context,
                    ClientCertificateRequired = true,
                    CertificateChainPolicy    = tls.CreateOfflineChainPolicy(),
                    AllowTlsResume            = false,
                    RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
                }),
                client.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
                {
                    TargetHost               = "",
                    ClientCertificateContext = context,
                    CertificateChainPolicy   = tls.CreateOfflineChainPolicy(),
                    AllowTlsResume           = false,
                    RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
                }),
            };

            // After one side has failed, the other may wait forever.
            sides[Task.WaitAny(sides)].GetAwaiter().GetResult();
            foreach (var side in sides) side.GetAwaiter().GetResult();
            return isServer && TlsPolicy.FindProblem(server.SslProtocol, server.NegotiatedCipherSuite, tls.MinimumVersion) is { } problem
                ? $"This system cannot accept TLS connections: {problem}"
                : null;
        }
        catch (Exception failure) when (failure is AuthenticationException or CryptographicException or NotSupportedException
            or IOException or Win32Exception)
        {
            var remedy = "Issue one with a P-256 or RSA 2048 key";
            if (!OperatingSystem.IsLinux())
                remedy += $". This system may refuse a key that exists only in memory: use {nameof(TlsOptions.LoadPemFiles)}";
            return DescribeUnusable(tls, $"a TLS handshake with it fails ({failure.GetBaseException().Message}). {remedy}");
        }
    }

    /// <remarks>Only for files. In code, the same certificate can have its key in another store.</remarks>
    private static string? FindNewHandshakeProblem(TlsOptions tls, bool isServer)
    {
        var probe = tls.WatchedFiles is { } files ? new HandshakeProbe(files.Certificate, tls.MinimumVersion, isServer) : null;
        if (probe is not null && probe == lastSuccess) return null;

        var problem = FindHandshakeProblem(tls, isServer);
        if (problem is null) lastSuccess = probe;
        return problem;
    }

    private string? FindMissing(TlsOptions tls)
    {
        using var chain = new X509Chain { ChainPolicy = tls.CreateOfflineChainPolicy() };
        chain.ChainPolicy.ExtraStore.AddRange(tls.IntermediateCertificates);
        chain.ChainPolicy.ApplicationPolicy.Add(new(Oid));
        return chain.Build(tls.LoadedCertificate) ? null : DescribeMissing(chain);
    }

    /// <summary>One end of a connection in memory. It has only asynchronous operations.</summary>
    private sealed class PipeEnd(PipeReader reader, PipeWriter writer) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            reader.AsStream().ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            writer.AsStream().WriteAsync(buffer, cancellationToken);
    }

    private sealed record HandshakeProbe(PemFiles.PemFile Certificate, TlsVersion MinimumVersion, bool IsServer);
}
