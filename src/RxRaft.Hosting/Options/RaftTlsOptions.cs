namespace RxRaft.Hosting;

/// <summary>PEM files for TLS. They may change at run time: see <see cref="TlsOptions.WatchPemFiles"/>.</summary>
public sealed class RaftTlsOptions
{
    /// <summary>Certificate of this node or client. Intermediate certificates may follow in the same file.</summary>
    public string CertificatePath { get; set; } = "";

    /// <summary>Private key of the certificate, not encrypted.</summary>
    public string PrivateKeyPath { get; set; } = "";

    /// <summary>Certificates of the trusted authorities: one, or several while the authority is replaced.</summary>
    public string CertificateAuthorityPath { get; set; } = "";

    /// <inheritdoc cref="TlsOptions.MinimumVersion"/>
    public TlsVersion MinimumVersion { get; set; } = TlsVersion.Tls12;
}
