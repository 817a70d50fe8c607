using System.IO;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RxRaft.Transport;

/// <summary>The certificates with which nodes authenticate each other. Both sides present one.</summary>
/// <remarks>
/// Set either the three paths, or <see cref="Certificate"/> and <see cref="CertificateAuthorities"/>. Files are read again every second.
/// Changed ones take effect as by <see cref="TcpTransport.UpdateTls"/>, when they have stayed the same for a second. If they cannot be
/// used, the previous certificates stay, with the alarm <see cref="AlarmKind.CertificateRefused"/> until the files are corrected.
/// </remarks>
public sealed record TlsOptions()
{
    /// <summary>Uses certificates that the application has loaded.</summary>
    public TlsOptions(X509Certificate2 certificate, X509Certificate2Collection certificateAuthorities) : this() =>
        (Certificate, CertificateAuthorities) = (certificate, certificateAuthorities);

    /// <summary>The PEM file with the certificate of this node or client. Intermediate certificates may follow in the same file.</summary>
    public string CertificatePath { get; init; } = "";

    /// <summary>The PEM file with the private key of the certificate, not encrypted.</summary>
    public string PrivateKeyPath { get; init; } = "";

    /// <summary>The PEM file with the trusted authorities: one, or several while the authority is replaced.</summary>
    public string CertificateAuthorityPath { get; init; } = "";

    /// <summary>
    /// The certificate of this node, with its private key; null to use the files. One of its subject alternative names identifies the node:
    /// the URI <c>rxraft://cluster/7</c> or the DNS name <c>node-7.cluster.rxraft</c>, where 7 is the id of the node. If it lists extended
    /// key usages, they must include serverAuth and clientAuth.
    /// </summary>
    public X509Certificate2? Certificate { get; init; }

    /// <summary>
    /// The root certificates that may have issued the certificates of other nodes. At least one. The root certificates of the
    /// operating system are not trusted.
    /// </summary>
    public X509Certificate2Collection CertificateAuthorities { get; init; } = [];

    /// <summary>The certificates between this node's certificate and its root. They are sent together with it.</summary>
    public X509Certificate2Collection IntermediateCertificates { get; init; } = [];

    /// <summary>How to check whether certificates were revoked, at each handshake and then every 10 s. Default: no check.</summary>
    public X509RevocationMode RevocationMode { get; init; } = X509RevocationMode.NoCheck;

    /// <summary>The oldest version that new connections may use. Default: 1.2. They use 1.3 whenever both sides have it.</summary>
    /// <remarks>A node does not start if its system lacks this version. TLS 1.2 does not encrypt the certificates.</remarks>
    public TlsVersion MinimumVersion { get; init; } = TlsVersion.Tls12;

    /// <summary>The files from which the certificates were read, if the transport must follow their changes.</summary>
    internal PemFiles? WatchedFiles { get; init; }

    /// <summary>The certificate of options that <see cref="Load"/> has returned.</summary>
    internal X509Certificate2 LoadedCertificate => Certificate ?? throw new InvalidOperationException("The certificates were not loaded");

    /// <summary>Reads the certificates and the private key from PEM files once. To follow renewals, set the paths instead.</summary>
    /// <param name="certificatePath">The certificate of this node. Its intermediate certificates may follow in the same file.</param>
    /// <param name="privateKeyPath">The private key of this node, not encrypted.</param>
    /// <param name="certificateAuthorityPath">The root certificates.</param>
    /// <exception cref="CryptographicException">A file does not contain a valid certificate or key.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static TlsOptions LoadPemFiles(string certificatePath, string privateKeyPath, string certificateAuthorityPath) =>
        PemFiles.Read(certificatePath, privateKeyPath, certificateAuthorityPath).Parse();

    /// <summary>Returns options with certificates instead of paths, or the problems with the files.</summary>
    internal Validation<string, TlsOptions> Load()
    {
        var paths = Seq(
            (Name: nameof(CertificatePath), Path: CertificatePath),
            (Name: nameof(PrivateKeyPath), Path: PrivateKeyPath),
            (Name: nameof(CertificateAuthorityPath), Path: CertificateAuthorityPath));
        var hasPaths = paths.Exists(file => !string.IsNullOrEmpty(file.Path));
        if (hasPaths && this is not { Certificate: null, CertificateAuthorities.Count: 0, IntermediateCertificates.Count: 0 })
            return Fail<string, TlsOptions>("Tls has both paths and certificates: use only one of the two ways");
        if (Certificate is not null) return Success<string, TlsOptions>(this);

        var missing = paths.Filter(file => !File.Exists(file.Path))
            .Map(file => $"Tls:{file.Name} is '{file.Path}': the file does not exist").Strict();
        if (!missing.IsEmpty) return Fail<string, TlsOptions>(missing);

        try
        {
            return Success<string, TlsOptions>(WithFiles(PemFiles.Read(CertificatePath, PrivateKeyPath, CertificateAuthorityPath)));
        }
        catch (Exception failure) when (failure is CryptographicException or IOException or UnauthorizedAccessException)
        {
            var names = string.Join(", ", paths.Map(file => $"{file.Name} '{file.Path}'"));
            return Fail<string, TlsOptions>($"Tls is {names}: {failure.Message}");
        }
    }

    /// <inheritdoc cref="Load"/>
    /// <exception cref="ArgumentException">The files cannot be used.</exception>
    internal TlsOptions LoadOrThrow() =>
        Load().Match(loaded => loaded, problems => throw new ArgumentException(string.Join("; ", problems)));

    /// <summary>Returns these options with the certificates of some files, whose changes are then followed.</summary>
    internal TlsOptions WithFiles(PemFiles files) =>
        files.Parse() with { WatchedFiles = files, RevocationMode = RevocationMode, MinimumVersion = MinimumVersion };

    /// <summary>Returns an error message for each option that is invalid for a node.</summary>
    internal Seq<string> FindProblems(ClusterName cluster, NodeId self) =>
        Seq<(bool IsInvalid, string Message)>(
            (!LoadedCertificate.HasPrivateKey,
                $"{nameof(TcpTransportOptions.Tls)}.{nameof(Certificate)} ({LoadedCertificate.Subject}) has no private key"),
            (CertificateAuthorities.Count == 0,
                $"{nameof(TcpTransportOptions.Tls)}.{nameof(CertificateAuthorities)} is empty: it must contain a root certificate"),
            (!NodeCertificate.IsForNode(LoadedCertificate, cluster, self),
                $"{nameof(TcpTransportOptions.Tls)}.{nameof(Certificate)} ({LoadedCertificate.Subject}) does not name {self}: "
                + $"it must contain {NodeCertificate.GetUriName(cluster, self)} or {NodeCertificate.GetDnsName(cluster, self)}"))
        .Filter(problem => problem.IsInvalid).Map(problem => problem.Message)
        .ConcatStrict(
            LoadedCertificate.HasPrivateKey ? CertificateUsage.FindProblem(this, CertificateUsage.Server, CertificateUsage.Client) : None);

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
