using System.IO;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RxRaft.Transport;

/// <summary>The three PEM files of a node, as they were at one moment. Compared by their contents.</summary>
internal sealed record PemFiles(PemFiles.PemFile Certificate, PemFiles.PemFile PrivateKey, PemFiles.PemFile Authorities)
{
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static PemFiles Read(string certificatePath, string privateKeyPath, string authoritiesPath) =>
        new(PemFile.Read(certificatePath), PemFile.Read(privateKeyPath), PemFile.Read(authoritiesPath));

    /// <inheritdoc cref="Read"/>
    public PemFiles ReadAgain() => Read(Certificate.Path, PrivateKey.Path, Authorities.Path);

    /// <exception cref="CryptographicException">A file is incomplete or invalid, or the key belongs to another certificate.</exception>
    public TlsOptions Parse()
    {
        var (intermediates, authorities) = (Certificate.ParseCertificates(), Authorities.ParseCertificates());
        if (intermediates.Count == 0) throw new CryptographicException($"'{Certificate.Path}' contains no certificate in PEM format");

        var certificate = AddPrivateKey(intermediates[0]);
        intermediates.RemoveAt(0);

        return new(OperatingSystem.IsLinux() ? certificate : ReloadAsPkcs12(certificate), authorities)
        {
            IntermediateCertificates = intermediates,
        };
    }

    /// <summary>Other systems than Linux cannot use a separately loaded private key for TLS. Disposes the original.</summary>
    private static X509Certificate2 ReloadAsPkcs12(X509Certificate2 original)
    {
        using (original) return X509CertificateLoader.LoadPkcs12(original.Export(X509ContentType.Pkcs12), password: null);
    }

    private X509Certificate2 AddPrivateKey(X509Certificate2 certificate)
    {
        try
        {
            return X509Certificate2.CreateFromPem(Certificate.Text, PrivateKey.Text);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw new CryptographicException(
                $"'{PrivateKey.Path}' does not contain the unencrypted private key of {NodeCertificate.DescribeCertificate(certificate)}",
                failure);
        }
    }

    internal sealed record PemFile(string Path, string Text)
    {
        public static PemFile Read(string path) => new(path, File.ReadAllText(path));

        /// <remarks>.NET skips a cut-off certificate without an error, so half of a bundle would remove an authority.</remarks>
        public X509Certificate2Collection ParseCertificates()
        {
            var certificates = new X509Certificate2Collection();
            certificates.ImportFromPem(Text);
            return certificates.Count == Text.AsSpan().Count("-----BEGIN CERTIFICATE-")
                ? certificates
                : throw new CryptographicException($"'{Path}' contains an incomplete certificate");
        }

        /// <summary>Omits the text, which may be a private key.</summary>
        public override string ToString() => Path;
    }
}
