using System.Net.Security;
using System.Security.Authentication;
using System.Threading.Tasks;
using static System.Net.Security.TlsCipherSuite;
using static RxRaft.Tests.TestCertificates;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>TLS 1.2 is allowed with good cipher suites, unless the minimum is 1.3.</summary>
public sealed class TlsPolicyTests
{
    [Theory]
    [InlineData(TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, true)]
    [InlineData(TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, true)]
    [InlineData(TLS_RSA_WITH_AES_256_GCM_SHA384, false)]
    [InlineData(TLS_ECDH_ECDSA_WITH_AES_128_GCM_SHA256, false)]
    [InlineData(TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256, false)]
    public void Suite_needs_forward_secrecy_and_authenticated_encryption(TlsCipherSuite suite, bool isAllowed) =>
        Assert.Equal(isAllowed, TlsPolicy.FindProblem(SslProtocols.Tls12, suite, TlsVersion.Tls12) is null);

    [Fact]
    public async Task Node_accepts_a_peer_that_has_only_the_older_version()
    {
        await using var node = StartNode(TlsVersion.Tls12);
        node.Transport.AddPeer(S2, FreePorts.GetEndPoint());

        await using var stream = await Connect(node, SslProtocols.Tls12);
        await stream.WriteAsync(RawClient.EncodeHello());

        Assert.Equal(S2, (await node.WaitForEvent<TransportEvent.Connected>()).Peer);
    }

    [Fact]
    public async Task Node_rejects_a_weak_suite_and_names_it()
    {
        if (!OperatingSystem.IsLinux()) return;         // the client must choose its suites

        await using var node = StartNode(TlsVersion.Tls12);

        await using var stream = await Connect(node, SslProtocols.Tls12, new([TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256]));

        Assert.Matches("AES_128_CBC_SHA256 is not allowed", (await node.WaitForEvent<TransportEvent.Rejected>()).Detail);
    }

    [Fact]
    public async Task Node_below_the_minimum_is_refused_for_its_version_and_not_its_certificate()
    {
        await using var tolerant = StartNode(TlsVersion.Tls12);
        await using var best = await Connect(tolerant, SslProtocols.None);

        var message = best.SslProtocol == SslProtocols.Tls13
            ? await GetRejectionOfOldPeer()
            : Assert.Throws<ArgumentException>(() => StartNode(TlsVersion.Tls13)).Message;

        Assert.Matches("MinimumVersion is Tls13", message);
        Assert.DoesNotMatch("certificate", message);

        static async Task<string> GetRejectionOfOldPeer()
        {
            await using var strict = StartNode(TlsVersion.Tls13);
            await Assert.ThrowsAnyAsync<SystemException>(() => Connect(strict, SslProtocols.Tls12));
            return (await strict.WaitForEvent<TransportEvent.Rejected>()).Detail;
        }
    }

    [Fact]
    public void Client_needs_no_server_with_its_minimum_on_its_own_system() => Assert.Empty(
        CertificateUsage.FindProblem(CreateTlsOptions(S1) with { MinimumVersion = TlsVersion.Tls13 }, CertificateUsage.Client));

    [Fact]
    public void Node_does_not_start_with_an_unknown_minimum() =>
        Assert.Matches("is 13: it must be Tls12 or Tls13", Assert.Throws<ArgumentException>(() => StartNode((TlsVersion)13)).Message);

    private static TestTransport StartNode(TlsVersion minimum) =>
        Start(CreateOptions(S1) with { Tls = CreateTlsOptions(S1) with { MinimumVersion = minimum } });

    private static async Task<SslStream> Connect(TestTransport node, SslProtocols versions, CipherSuitesPolicy? suites = null)
    {
        var stream = new SslStream((await RawClient.Connect(node)).GetStream());
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "",
            ClientCertificateContext = SslStreamCertificateContext.Create(CreateTlsOptions(S2).LoadedCertificate, null, offline: true),
            EnabledSslProtocols = versions,
            CipherSuitesPolicy = suites,
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        });
        return stream;
    }
}
