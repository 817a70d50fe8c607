using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>The PEM files of the owners 1, 2, 3 and client. Like those of <c>rxraft certs</c>, with the address that etcd needs.</summary>
internal sealed record Certificates(string Folder)
{
    public const string Cluster = "store", Client = "client";

    public string Authority => GetCertificate("ca");

    public static Certificates Create(string folder)
    {
        var files = new Certificates(folder);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(1));
        File.WriteAllText(files.Authority, authority.ExportCertificatePem());
        foreach (var owner in (string[])["1", "2", "3", Client]) files.Issue(owner, authority);
        return files;
    }

    public string GetCertificate(string owner) => Path.Combine(Folder, $"{owner}.pem");

    public string GetKey(string owner) => Path.Combine(Folder, $"{owner}.key");

    public SslClientAuthenticationOptions CreateClientOptions(string owner) =>
        new() { TargetHost = "127.0.0.1", ClientCertificates = [Read(owner)], CertificateChainPolicy = CreatePolicy() };

    public SslServerAuthenticationOptions CreateServerOptions(string owner) =>
        new() { ServerCertificate = Read(owner), ClientCertificateRequired = true, CertificateChainPolicy = CreatePolicy() };

    private X509Certificate2 Read(string owner) => X509Certificate2.CreateFromPemFile(GetCertificate(owner), GetKey(owner));

    private X509ChainPolicy CreatePolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(Authority) },
        RevocationMode = X509RevocationMode.NoCheck,
    };

    private void Issue(string owner, X509Certificate2 authority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new($"rxraft://{Cluster}/{(owner == Client ? "client/driver" : owner)}"));
        names.AddIpAddress(IPAddress.Loopback);
        var request = new CertificateRequest($"CN={owner}", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        using var certificate = request.Create(authority, authority.NotBefore, authority.NotAfter, RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(GetCertificate(owner), certificate.ExportCertificatePem());
        File.WriteAllText(GetKey(owner), key.ExportPkcs8PrivateKeyPem());
    }
}
