using System.Reactive.Linq;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Tasks;
using static RxRaft.Tests.TestCertificates;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>A certificate with which handshakes would fail is refused before the first of them.</summary>
public sealed class CertificateUsageTests
{
    private static readonly TlsOptions OnlyForServers = CreateTlsOptions(S1, TrustedAuthority, onlyFor: CertificateUsage.Server);

    [Fact]
    public void Node_does_not_start_without_the_usage_clientAuth() => Assert.Matches(
        @"^The certificate CN=S1 \(.*\) is unusable: it lacks the extended key usage clientAuth, which is needed to connect to nodes. "
        + "Issue one with serverAuth and clientAuth$",
        GetStartFailure(OnlyForServers));

    [Fact]
    public void Authority_is_named_if_it_is_the_one_that_lacks_the_usage() => Assert.Matches(
        "its authority CN=web .* lacks the extended key usage clientAuth",
        GetStartFailure(CreateTlsOptions(S1, CreateAuthority("web", onlyFor: CertificateUsage.Server))));

    [Fact]
    public void Node_does_not_start_with_an_intermediate_authority_whose_root_is_missing()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=issuing", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var issued = request.Create(TrustedAuthority, DateTimeOffset.UtcNow.AddDays(-9), DateTimeOffset.UtcNow.AddDays(9), [1]);
        var tls = CreateTlsOptions(S1, issued.CopyWithPrivateKey(key));

        Assert.Matches("CN=issuing .* is an intermediate one, and its root is missing", GetStartFailure(tls));
        Assert.Empty((tls with { CertificateAuthorities = [issued, TrustedAuthority] }).FindProblems(TestClusterId, S1));
    }

    [Fact]
    public void Node_does_not_start_with_a_key_that_TLS_refuses()
    {
        if (!OperatingSystem.IsLinux()) return;

        using var key = ECDsa.Create(ECCurve.CreateFromFriendlyName("secp256k1"));      // TLS 1.3 has no signatures with this curve
        var request = new CertificateRequest("CN=S1", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(NodeCertificate.CreateAlternativeNames(NodeCertificate.GetUriName(TestClusterId, S1)));
        using var issued = request.Create(TrustedAuthority, DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(5), [1]);

        Assert.Contains(
            "a TLS handshake with it fails", GetStartFailure(new(issued.CopyWithPrivateKey(key), [TrustedAuthority])),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_that_rejects_such_a_certificate_names_the_usage_and_not_the_authority()
    {
        await using var node = Start(CreateOptions(S2) with { Tls = CreateTlsOptions(S2) });
        var tls = new TlsAuthenticator(OnlyForServers, TestClusterId, TimeProvider.System);
        using var client = await RawClient.Connect(node);

        await using var stream = new TlsStream(client.GetStream(), tls.Credentials);
        await tls.AuthenticateAsClientAsync(stream, S2);

        Assert.Matches(
            @"^The certificate CN=S1 \([^)]*\) is not accepted: it lacks the extended key usage clientAuth, [^;]*\. This node has",
            (await node.WaitForEvent<TransportEvent.Rejected>()).Detail);
    }

    [Fact]
    public async Task Refused_renewal_is_an_alarm_of_the_node_until_one_succeeds()
    {
        await using var transport = TcpTransport.Start(CreateOptions(S1) with { Tls = CreateTlsOptions(S1) });
        Assert.Throws<ArgumentException>(() => transport.UpdateTls(OnlyForServers));        // even before the node starts

        await using var node = RaftNode.Start(
            new() { Id = S1, InitialConfiguration = ClusterConfiguration.Of(1), Transport = transport, Storage = new InMemoryStorage() },
            ListStateMachine.Instance);
        await node.Alarms.FirstAsync(alarms => alarms is [{ Kind.Name: nameof(AlarmKind.CertificateRefused) }]).Timeout(MaxWait);

        transport.UpdateTls(CreateTlsOptions(S1));
        await node.Alarms.FirstAsync(alarms => alarms is []).Timeout(MaxWait);
    }

    [Theory]
    [InlineData(nameof(AlarmKind.CertificateRefused))]
    [InlineData(nameof(AlarmKind.CertificateExpiring))]
    public async Task Alarm_comes_and_stays_under_steady_traffic(string alarm)
    {
        var kind = new AlarmKind(alarm);
        await using var transport = TcpTransport.Start(CreateOptions(S1) with
        {
            Tls = CreateTlsOptions(S1),
            Network = new SocketNetwork { CertificateCheckInterval = TimeSpan.FromMilliseconds(10) },
        });
        await using var traffic = new SteadyCommands(transport, new InMemoryStorage());
        await traffic.ExpectNoAlarm(kind);

        if (kind == AlarmKind.CertificateRefused) Assert.Throws<ArgumentException>(() => transport.UpdateTls(OnlyForServers));
        else transport.UpdateTls(CreateTlsOptions(S1, TrustedAuthority, validDays: 1));

        await traffic.ExpectLastingAlarm(kind);
    }

    private static string GetStartFailure(TlsOptions tls) =>
        Assert.Throws<ArgumentException>(() => Start(CreateOptions(S1) with { Tls = tls })).Message;
}
