using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RxRaft.Transport;

/// <summary>The certificates with which nodes authenticate each other. Both sides present one.</summary>
/// <param name="Certificate">
/// The certificate of this node, with its private key. One of its subject alternative names identifies the node: the URI
/// <c>rxraft://cluster/7</c> or the DNS name <c>node-7.cluster.rxraft</c>, where 7 is the id of the node. If it
/// lists extended key usages, they must include serverAuth and clientAuth.
/// </param>
/// <param name="CertificateAuthorities">
/// The root certificates that may have issued the certificates of other nodes. At least one. The root certificates of the
/// operating system are not trusted.
/// </param>
public sealed record TlsOptions(X509Certificate2 Certificate, X509Certificate2Collection CertificateAuthorities)
{
    /// <summary>The certificates between this node's certificate and its root. They are sent together with it.</summary>
    public X509Certificate2Collection IntermediateCertificates { get; init; } = [];

    /// <summary>How to check whether certificates were revoked. Default: no check.</summary>
    public X509RevocationMode RevocationMode { get; init; } = X509RevocationMode.NoCheck;

    /// <summary>The oldest version that new connections may use. Default: 1.2. They use 1.3 whenever both sides have it.</summary>
    /// <remarks>A node does not start if its system lacks this version. TLS 1.2 does not encrypt the certificates.</remarks>
    public TlsVersion MinimumVersion { get; init; } = TlsVersion.Tls12;

    /// <summary>The files from which the certificates were read, if the transport must follow their changes.</summary>
    internal PemFiles? WatchedFiles { get; init; }

    /// <summary>Reads the certificates and the private key from PEM files.</summary>
    /// <param name="certificatePath">The certificate of this node. Its intermediate certificates may follow in the same file.</param>
    /// <param name="privateKeyPath">The private key of this node, not encrypted.</param>
    /// <param name="certificateAuthorityPath">The root certificates.</param>
    /// <exception cref="CryptographicException">A file does not contain a valid certificate or key.</exception>
    /// <exception cref="System.IO.IOException">A file cannot be read.</exception>
    public static TlsOptions FromPemFiles(string certificatePath, string privateKeyPath, string certificateAuthorityPath) =>
        PemFiles.Read(certificatePath, privateKeyPath, certificateAuthorityPath).Parse();

    /// <summary>Reads the certificates and the private key from PEM files, which a transport then reads again every second.</summary>
    /// <remarks>
    /// Changed files take effect as by <see cref="TcpTransport.UpdateTls"/>, when they have stayed the same for a second. If they cannot
    /// be used, the transport keeps its certificates and raises <see cref="TransportEvent.CertificateProblem"/> once. The node then has
    /// the alarm <see cref="AlarmKind.CertificateRefused"/> until the files are corrected.
    /// </remarks>
    /// <inheritdoc cref="FromPemFiles"/>
    public static TlsOptions WatchPemFiles(string certificatePath, string privateKeyPath, string certificateAuthorityPath)
    {
        var files = PemFiles.Read(certificatePath, privateKeyPath, certificateAuthorityPath);
        return files.Parse() with { WatchedFiles = files };
    }

    /// <summary>Returns an error message for each option that is invalid for a node.</summary>
    internal Seq<string> FindProblems(ClusterName cluster, NodeId self) =>
        Seq<(bool IsInvalid, string Message)>(
            (!Certificate.HasPrivateKey,
                $"{nameof(TcpTransportOptions.Tls)}.{nameof(Certificate)} ({Certificate.Subject}) has no private key"),
            (CertificateAuthorities.Count == 0,
                $"{nameof(TcpTransportOptions.Tls)}.{nameof(CertificateAuthorities)} is empty: it must contain a root certificate"),
            (!NodeCertificate.IsForNode(Certificate, cluster, self),
                $"{nameof(TcpTransportOptions.Tls)}.{nameof(Certificate)} ({Certificate.Subject}) does not name {self}: "
                + $"it must contain {NodeCertificate.GetUriName(cluster, self)} or {NodeCertificate.GetDnsName(cluster, self)}"))
        .Filter(problem => problem.IsInvalid).Map(problem => problem.Message)
        .Concat(Certificate.HasPrivateKey ? CertificateUsage.FindProblem(this, CertificateUsage.Server, CertificateUsage.Client) : None)
        .Strict();

    /// <summary>Returns the rules for a check against these authorities that does not use the network.</summary>
    internal X509ChainPolicy CreateOfflineChainPolicy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode      = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(CertificateAuthorities);
        return policy;
    }
}
