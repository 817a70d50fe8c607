using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RxRaft.Tests;

/// <summary>Certificates of two authorities, for the nodes of <see cref="TestTransport.TestClusterId"/>.</summary>
internal static class TestCertificates
{
    /// <summary>The authority that all nodes trust.</summary>
    public static readonly X509Certificate2 TrustedAuthority = CreateAuthority("ours");

    public static readonly X509Certificate2 OtherAuthority = CreateAuthority("theirs");

    /// <summary>The TLS options of a node with a valid certificate.</summary>
    public static TlsOptions CreateTlsOptions(NodeId node) => CreateTlsOptions(node, TrustedAuthority);

    /// <summary>The TLS options of a node that trusts only the authority of its own certificate.</summary>
    /// <param name="node">The node that the certificate names.</param>
    /// <param name="authority">The issuer of the certificate.</param>
    /// <param name="validDays">Days until the certificate expires. Negative if it has expired.</param>
    /// <param name="useDnsName">Whether the certificate names the node by a DNS name instead of a URI.</param>
    /// <param name="startDays">Days until the certificate becomes valid.</param>
    /// <param name="onlyFor">The only extended key usage. By default the certificate has no such extension, which allows all.</param>
    public static TlsOptions CreateTlsOptions(
        NodeId node, X509Certificate2 authority, int validDays = 5, bool useDnsName = false, int startDays = -8,
        CertificateUsage? onlyFor = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={node}", key, HashAlgorithmName.SHA256);
        var names   = new SubjectAlternativeNameBuilder();
        if (useDnsName) names.AddDnsName(NodeCertificate.GetDnsName(TestTransport.TestClusterId, node));
        else names.AddUri(new Uri(NodeCertificate.GetUriName(TestTransport.TestClusterId, node)));
        request.CertificateExtensions.Add(names.Build());
        if (onlyFor is not null) request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new(onlyFor.Oid)], false));
        var serialNumber = new byte[] { 1, 2, (byte)node.Value };
        using var issued = request.Create(
            authority, DateTimeOffset.UtcNow.AddDays(startDays), DateTimeOffset.UtcNow.AddDays(validDays), serialNumber);
        using var withKey = issued.CopyWithPrivateKey(key);
        var certificate = X509CertificateLoader.LoadPkcs12(
            withKey.Export(X509ContentType.Pkcs12), null, X509KeyStorageFlags.Exportable);
        return new(certificate, [X509CertificateLoader.LoadCertificate(authority.RawData)]);
    }

    public static X509Certificate2 CreateAuthority(string name, CertificateUsage? onlyFor = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        if (onlyFor is not null) request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new(onlyFor.Oid)], false));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-10), DateTimeOffset.UtcNow.AddDays(10));
    }
}
