using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.DistributedLock;

/// <summary>The real hosts of one cluster with locks, with TCP and files.</summary>
internal sealed class LockHosts : HostCluster
{
    public LockHosts(int voters) : base(voters)
    {
        IsDurable = true;
        Options["RequestTimeout"] = $"{MaxWait}";
        if (voters == 1) Options["MinElectionTimeout"] = "00:00:00.150";
    }

    /// <summary>For all later hosts.</summary>
    public TimeSpan Lifetime { get; set; } = TimeSpan.FromHours(1);

    public static IHost BuildHost(string[] arguments)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = arguments });
        var section = builder.Configuration.GetSection("Raft");
        var cluster = section["Id"] is null ? builder.Services.AddRaftClient(section) : builder.Services.AddRaft(section);
        cluster.AddLocks(new() { Lifetime = builder.Configuration.GetValue<TimeSpan>(nameof(Lifetime)) });
        return builder.Build();
    }

    /// <summary>Starts a <see cref="StarvedHolder"/> with the command line of a node or of a client.</summary>
    public TestProcess StartHolder(string[] arguments) =>
        new(Programs.Dotnet([typeof(StarvedHolder).Assembly.Location, StarvedHolder.Command, $"Lifetime={Lifetime}", .. arguments]));

    public RaftLockProvider Connect(TimeSpan expiry) => RaftLockProvider.Connect(
        new() { Cluster = "test", Addresses = [.. Ids.Select(GetAddress)], RequestTimeout = MaxWait }, new() { Lifetime = expiry });

    /// <summary>Gives all later hosts one certificate, which is its own authority and names all voters.</summary>
    public void UseTls()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        foreach (var id in Ids) names.AddUri(new($"rxraft://test/{id.Value}"));
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(60));
        File.WriteAllText(Options["Tls:PrivateKeyPath"] = GetPath("key.pem"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(Options["Tls:CertificatePath"] = GetPath("certificate.pem"), certificate.ExportCertificatePem());
        Options["Tls:CertificateAuthorityPath"] = Options["Tls:CertificatePath"];
    }

    protected override IHost CreateHost(string[] arguments) => BuildHost([$"Lifetime={Lifetime}", .. arguments]);
}
