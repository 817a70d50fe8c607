using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;
using RxRaft.Testing;

namespace RxRaft.Client;

[Trait(Category.Name, Category.Integration)]
public sealed class ClientTlsTests
{
    private static readonly X509Certificate2 Ours = CreateAuthority("ours"), Theirs = CreateAuthority("theirs");
    private static readonly Dictionary<string, ClientPermissions> Permissions = new() { ["shop"] = new() { Write = ["main"] } };

    [Theory]
    [InlineData("rxraft://test/client/shop")]
    [InlineData("client-shop.test.rxraft")]
    [InlineData("rxraft://test/7")]
    public async Task Certificate_for_clients_or_of_a_node_is_accepted(string name)
    {
        await using var cluster = StartCluster();
        var client = cluster.Connect(options => options with { Tls = Issue(name, Ours) });

        await client.ProposeAsync(new KeyValueCommand.Put("x", "1"));

        Assert.Equal("1", await client.ReadAsync(ServingCluster.Get.For("x")));
    }

    [Fact]
    public async Task Client_without_a_trusted_certificate_is_refused()
    {
        await using var cluster = StartCluster();

        Assert.Contains(
            "may require TLS", await RaftClientTests.GetFirstProblem(cluster, options => options), StringComparison.Ordinal);
        Assert.Contains(
            "may not trust", await RaftClientTests.GetFirstProblem(cluster,
                options => options with { Tls = Issue("client-shop.test.rxraft", Theirs) }),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_refuses_a_trusted_certificate_for_another_cluster()
    {
        await using var cluster = StartCluster();
        using var tls = SocketNetwork.Default.StartTls(new(Issue("rxraft://other/client/shop", Ours), ServingCluster.Name, "test"));

        var failure = await Assert.ThrowsAsync<ConnectFailedException>(() => RawClient.ShakeHands(cluster.Addresses[new(1)], tls));

        Assert.Equal(Some((int)ConnectionRejectionReason.WrongCertificate), Assert.Single(failure.Failures).RejectionReason);
    }

    [Fact]
    public async Task Client_refuses_a_node_of_another_authority()
    {
        await using var cluster = StartCluster();
        var tls = Issue("client-shop.test.rxraft", Ours) with { CertificateAuthorities = [Theirs] };

        Assert.Contains(
            "is not accepted", await RaftClientTests.GetFirstProblem(cluster,
                options => options with { Tls = tls }), StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Many_distant_clients_that_connect_at_once_do_not_close_each_other_s_handshakes()
    {
        await using var cluster = new ServingCluster(1)
        {
            ConfigureTransport = options => options with
            {
                Tls = Issue("rxraft://test/1", Ours),
                Clients = Permissions,
                Peers = new Dictionary<NodeId, EndPoint>(),         // so that the clients learn no address past the relay
                MaxConcurrentHandshakes = 4,
                HandshakeTimeout = MaxWait,
            },
        }.StartAll();
        var delay = TimeSpan.FromMilliseconds(75);
        using var relay = new Relay(cluster.Addresses[new(1)]) { Delay = delay, ReturnDelay = delay };
        var (tls, connected) = (Issue("rxraft://test/client/shop", Ours), 0);

        for (var i = 0; i < 20; i++)
            cluster.Connect(options => options with
            {
                Addresses = [$"{relay.Address}"],
                Tls = tls,
                OnConnectionChanged = change => Interlocked.Add(ref connected, change.IsConnected ? 1 : 0),
            });
        await WaitUntil(() => Volatile.Read(ref connected) >= 20);

        Assert.DoesNotContain(ConnectionRejectionReason.TooManyHandshakes, cluster.GetTransport(new(1)).Counters.RejectedConnections.Keys);
    }

    [Fact]
    public async Task Client_needs_only_the_usage_clientAuth_and_keeps_its_certificate_if_a_renewal_lacks_it()
    {
        await using var cluster = StartCluster();
        var (directory, problem) = (Directory.CreateTempSubdirectory("rxraft-"), new TaskCompletionSource<string>());
        var (certificate, key, authority) = (GetPath("crt"), GetPath("key"), GetPath("ca"));
        await File.WriteAllTextAsync(authority, Ours.ExportCertificatePem());
        Save(CertificateUsage.Client);
        var client = cluster.Connect(options => options with
        {
            Tls = new TlsOptions { CertificatePath = certificate, PrivateKeyPath = key, CertificateAuthorityPath = authority },
            OnCertificateProblem = text => _ = text.Contains("clientAuth", StringComparison.Ordinal) && problem.TrySetResult(text),
            Network = new SocketNetwork { CertificateCheckInterval = TimeSpan.FromMilliseconds(20) },
        });

        Save(CertificateUsage.Server);
        await problem.Task.WaitAsync(MaxWait);
        var refusals = client.GetOwner().Alarms.Where(alarms => alarms.Any(alarm => alarm.Kind == AlarmKind.CertificateRefused));
        await refusals.FirstAsync().ToTask(ContinuationScheduler).WaitAsync(MaxWait);
        await cluster.Stop(new(1));
        cluster.Start(new(1));

        await client.ProposeAsync(new KeyValueCommand.Put("x", "1"));
        Assert.Throws<ArgumentException>(
            () => cluster.Connect(options => options with { Tls = TlsOptions.LoadPemFiles(certificate, key, authority) }));
        directory.Delete(recursive: true);

        string GetPath(string name) => Path.Combine(directory.FullName, name);

        void Save(CertificateUsage usage)
        {
            var issued = Issue("rxraft://test/client/shop", Ours, usage).LoadedCertificate;
            File.WriteAllText(certificate, issued.ExportCertificatePem());
            File.WriteAllText(key, issued.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        }
    }

    [Fact]
    public async Task Client_of_a_host_uses_the_configured_files()
    {
        await using var cluster = StartCluster();
        var (file, issued) = (Path.GetTempFileName(), Issue("rxraft://test/client/shop", Ours).LoadedCertificate);
        var authority = Path.GetTempFileName();
        await File.WriteAllLinesAsync(file, [issued.ExportCertificatePem(), issued.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()]);
        await File.WriteAllTextAsync(authority, Ours.ExportCertificatePem());
        var section = TestOptions.CreateSection(
            ("Cluster", "test"), ("Addresses:0", $"{cluster.Addresses[new(1)]}"), ("RequestTimeout", $"{MaxWait}"),
            ("Tls:CertificatePath", file), ("Tls:PrivateKeyPath", file), ("Tls:CertificateAuthorityPath", authority));
        using var host = ClientContract.CreateHost(services =>
            services.AddRaftClient(section).AddStateMachine(KeyValueStateMachine.Instance));

        var client = host.Services.GetRequiredService<IRaftClient<StringMap>>();

        Assert.Equal("xx", await client.ReadAsync(ServingCluster.Repeat.For(2)));
        File.Delete(file);
        File.Delete(authority);
    }

    [Fact]
    public void Certificate_for_clients_names_no_node() =>
        Assert.NotEmpty(Issue("rxraft://test/client/shop", Ours).FindProblems(ServingCluster.Name, new(1)));

    private static ServingCluster StartCluster() => new ServingCluster(1)
    {
        ConfigureTransport = options => options with { Tls = Issue("rxraft://test/1", Ours), Clients = Permissions },
    }.StartAll();

    /// <summary>Returns options that trust <see cref="Ours"/>, whatever the issuer is.</summary>
    private static TlsOptions Issue(string name, X509Certificate2 issuer, CertificateUsage? onlyFor = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        if (Uri.TryCreate(name, UriKind.Absolute, out var uri)) names.AddUri(uri); else names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        if (onlyFor is not null) request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new(onlyFor.Oid)], false));
        using var issued = request.Create(issuer, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(50), [1]);
        using var withKey = issued.CopyWithPrivateKey(key);
        return new(X509CertificateLoader.LoadPkcs12(withKey.Export(X509ContentType.Pkcs12), null, X509KeyStorageFlags.Exportable), [Ours]);
    }

    private static X509Certificate2 CreateAuthority(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-2), DateTimeOffset.UtcNow.AddDays(60));
    }
}
