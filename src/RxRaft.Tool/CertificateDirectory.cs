using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RxRaft.Transport;

namespace RxRaft.Tool;

/// <summary>A directory with an authority (ca.pem, ca.key) and the certificates that it has issued (node-1.pem, node-1.key).</summary>
internal sealed class CertificateDirectory(string directory, ClusterName cluster)
{
    /// <summary>The lifetime of a new authority.</summary>
    public const int AuthorityDays = 3650;

    /// <summary>Certificates begin this much earlier, for nodes whose clocks are behind.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromHours(1);

    private readonly DateTimeOffset now = DateTimeOffset.UtcNow;

    public string AuthorityPath => GetPath("ca.pem");

    public string AuthorityKeyPath => GetPath("ca.key");

    public bool HasAuthority => Path.Exists(AuthorityPath) || Path.Exists(AuthorityKeyPath);

    /// <exception cref="IOException">One of its files exists.</exception>
    public X509Certificate2 CreateAuthority()
    {
        // The random part distinguishes the old and the new authority in logs and bundles.
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = CreateRequest($"RxRaft authority {RandomNumberGenerator.GetHexString(8)}", key, X509KeyUsageFlags.KeyCertSign);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        var authority = request.CreateSelfSigned(now - ClockTolerance, now.AddDays(AuthorityDays));

        OwnerOnly.CreateDirectory(directory);
        CreateFile(AuthorityKeyPath, key.ExportPkcs8PrivateKeyPem());
        CreateFile(AuthorityPath, authority.ExportCertificatePem());
        return authority;
    }

    /// <exception cref="ToolException">The authority is incomplete, damaged, for another cluster, or not valid now.</exception>
    public X509Certificate2 LoadAuthority()
    {
        const string Advice = "or choose another --out for a new authority";
        foreach (var path in new[] { AuthorityPath, AuthorityKeyPath })
            if (!File.Exists(path)) throw new ToolException(ExitCode.Refused, $"{path} is missing: put it back, {Advice}");

        X509Certificate2 authority;
        try
        {
            authority = X509Certificate2.CreateFromPemFile(AuthorityPath, AuthorityKeyPath);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw new ToolException(ExitCode.Damaged,
                $"{AuthorityKeyPath} is not the unencrypted key of the first certificate in {AuthorityPath}: restore both, {Advice}");
        }

        using var key = authority.GetECDsaPublicKey();
        if (key is null || !authority.Extensions.OfType<X509BasicConstraintsExtension>().Any(limits => limits.CertificateAuthority))
            throw new ToolException(ExitCode.Refused, $"{AuthorityPath} is not an ECDSA authority: use the tool that made it, {Advice}");
        if (authority.Subject.Split(", O=") is [var name, var owner] && name.StartsWith("CN=RxRaft", StringComparison.Ordinal)
            && owner != cluster.Name)
            throw new ToolException(ExitCode.Refused, $"{AuthorityPath} is for the cluster {owner}: correct --cluster, {Advice}");
        return NodeCertificate.FindDateProblem(authority, now).Case is string problem
            ? throw new ToolException(ExitCode.Refused, $"The authority {problem}: correct the clock, {Advice}")
            : authority;
    }

    /// <summary>Creates or replaces a certificate and its key. It expires with the authority at the latest.</summary>
    public IssuedCertificate Issue(X509Certificate2 authority, CertificateSubject subject, int days)
    {
        var (name, file, uris, isNode) = subject;
        OidCollection usages = [new(CertificateUsage.Client.Oid)];
        if (isNode) usages.Add(new(CertificateUsage.Server.Oid));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = CreateRequest(name, key, X509KeyUsageFlags.DigitalSignature);
        request.CertificateExtensions.Add(NodeCertificate.CreateAlternativeNames(uris));
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        if (authority.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault() is { } issuerKey)
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(issuerKey));

        DateTimeOffset[] starts = [now - ClockTolerance, authority.NotBefore], ends = [now.AddDays(days), authority.NotAfter];
        using var certificate = request.Create(authority, starts.Max(), ends.Min(), RandomNumberGenerator.GetBytes(16));
        var issued = new IssuedCertificate(name, GetPath($"{file}.pem"), GetPath($"{file}.key"), certificate.NotAfter.ToUniversalTime());
        ReplaceFile(issued.PrivateKeyPath, key.ExportPkcs8PrivateKeyPem());
        ReplaceFile(issued.CertificatePath, certificate.ExportCertificatePem());
        return issued;
    }

    private CertificateRequest CreateRequest(string name, ECDsa key, X509KeyUsageFlags usage)
    {
        var request = new CertificateRequest($"CN={name}, O={cluster}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }

    private string GetPath(string name) => Path.GetFullPath(Path.Combine(directory, name));

    /// <summary>Renames a complete file, because a running node may be reading the old one.</summary>
    private static void ReplaceFile(string path, string text)
    {
        var temporary = path + ".new";
        FileSharing.RetryChange(() => File.Delete(temporary));
        CreateFile(temporary, text);
        FileSharing.RetryChange(() => File.Move(temporary, path, overwrite: true));
    }

    private static void CreateFile(string path, string text)
    {
        using var file = new StreamWriter(OwnerOnly.OpenFile(path, FileMode.CreateNew, FileAccess.Write, FileShare.Read));
        file.Write(text + "\n");                                        // so that cat makes a valid bundle of two files
    }
}

/// <summary>A node, several nodes, or a client.</summary>
/// <param name="File">The name of its files, without the extension.</param>
internal sealed record CertificateSubject(string Name, string File, string[] Uris, bool IsNode);

internal sealed record IssuedCertificate(string Name, string CertificatePath, string PrivateKeyPath, DateTimeOffset Expires);
