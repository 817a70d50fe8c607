using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.DistributedLock;

/// <summary>Creates the real hosts of one cluster, with TCP and files.</summary>
internal sealed class LockHosts(int voters) : IDisposable
{
    public static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(2);

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-");

    public string[] Addresses { get; } = [.. FreePorts.GetPorts(3).Take(voters).Select(port => $"127.0.0.1:{port}")];

    /// <summary>The settings of all later hosts.</summary>
    public Dictionary<string, string> Settings { get; } = new()
    {
        ["Cluster"] = "test",
        ["RequestTimeout"] = $"{MaxWait}",
        ["Storage:SegmentBytes"] = "4194304",
    };

    public TimeSpan Lifetime { get; set; } = TimeSpan.FromHours(1);

    public static IHost CreateHost(string[] arguments)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        var configuration = new ConfigurationBuilder().AddCommandLine(arguments).Build();
        var section = configuration.GetSection("Raft");
        var cluster = section["Id"] is null ? builder.Services.AddRaftClient(section) : builder.Services.AddRaft(section);
        cluster.AddLocks(new() { Lifetime = configuration.GetValue<TimeSpan>(nameof(Lifetime)) });
        return builder.Build();
    }

    public IHost CreateHost(string name) => CreateHost(GetArguments(name));

    /// <param name="name">That of a voter is <c>voter-1</c>, for example.</param>
    public string[] GetArguments(string name)
    {
        var all = Settings.Select(setting => $"{setting.Key}={setting.Value}");
        var ofClient = all.Where(setting => setting.Split(':', '=')[0] is "Cluster" or "RequestTimeout" or "Tls");
        var peers = Addresses.Select((address, i) => $"Peers:{i + 1}={address}");
        string[] own = name.Split('-') is ["voter", var id]
            ? [$"Id={id}", $"DataDirectory={GetPath(name)}", $"Listen=127.0.0.1:{Addresses[id[0] - '1'].Split(':')[1]}", .. peers, .. all]
            : [.. Addresses.Select((address, i) => $"Addresses:{i}={address}"), .. ofClient];
        return [$"Lifetime={Lifetime}", .. own.Select(setting => $"Raft:{setting}")];
    }

    public string GetPath(string name) => Path.Combine(directory.FullName, name);

    public RaftLockProvider Connect(TimeSpan expiry) =>
        RaftLockProvider.Connect(new() { Cluster = "test", Addresses = Addresses, RequestTimeout = MaxWait }, new() { Lifetime = expiry });

    /// <summary>Gives all later hosts one certificate, which is its own authority and names all voters.</summary>
    public void UseTls()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        for (var id = 1; id <= voters; id++) names.AddUri(new($"rxraft://test/{id}"));
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(60));
        File.WriteAllText(Settings["Tls:PrivateKeyPath"] = GetPath("key.pem"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(Settings["Tls:CertificatePath"] = GetPath("certificate.pem"), certificate.ExportCertificatePem());
        Settings["Tls:CertificateAuthorityPath"] = Settings["Tls:CertificatePath"];
    }

    public void Dispose() => directory.Delete(recursive: true);
}
