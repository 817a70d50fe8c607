using System.IO;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Tasks;
using static RxRaft.Tests.TestCertificates;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>Two nodes accept each other only if both have valid certificates.</summary>
public sealed class TlsAuthenticatorTests
{
    private static readonly RaftMessage Message = new RaftMessage.TimeoutNow(new(1), new(2));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Nodes_with_valid_certificates_exchange_messages(bool useDnsName)
    {
        await using var node1 = StartNode(S1, CreateTlsOptions(S1, TrustedAuthority, useDnsName: useDnsName));
        await using var node2 = StartNode(S2, CreateTlsOptions(S2, TrustedAuthority, useDnsName: useDnsName));
        ConnectAll(node1, node2);
        await node1.WaitForConnection(S2);

        node1.Send(S2, Message);
        Assert.Equal(S1, (await node2.WaitForMessage(Message)).From);
    }

    [Fact]
    public Task Certificate_of_an_unknown_authority_is_rejected() => AssertRejected(
        CreateTlsOptions(S2, OtherAuthority),
        @"The certificate CN=S2 \(issuer CN=theirs, .* is not accepted: PartialChain",
        "RxRaft handshake: The peer closed the connection: it may not trust this node's certificate");

    [Fact]
    public Task Expired_certificate_is_rejected_and_its_owner_reports_the_reason() => AssertRejected(
        CreateTlsOptions(S2, TrustedAuthority, validDays: -1),
        @"The certificate CN=S2 \(issuer CN=ours, valid from .* is not accepted: NotTimeValid",
        "RxRaft handshake: The peer closed the connection: this node's certificate CN=S2 .* has expired");

    [Theory]
    [InlineData("expired", true), InlineData("expired", false)]
    [InlineData("early", true), InlineData("early", false)]
    [InlineData("foreign", true), InlineData("foreign", false)]
    [InlineData("foreign, trusts both", true), InlineData("foreign, trusts both", false)]
    [InlineData("other node", false)]
    public async Task Rejected_certificate_is_named_at_both_ends_of_the_connection(string defect, bool isClient)
    {
        var options = defect switch
        {
            "expired" => CreateTlsOptions(S2, TrustedAuthority, validDays: -1),
            "early" => CreateTlsOptions(S2, TrustedAuthority, startDays: 1),
            "foreign" => CreateTlsOptions(S2, OtherAuthority),
            "other node" => CreateTlsOptions(S2),
            _ => CreateTlsOptions(S2, OtherAuthority) with { CertificateAuthorities = [TrustedAuthority, OtherAuthority] },
        };
        await using var good = StartNode(S1);
        await using var bad = StartNode(S2, options);
        var (client, server) = isClient ? (bad, good) : (good, bad);

        client.Transport.AddPeer(defect == "other node" ? S3 : server.Transport.NodeId, server.Transport.LocalEndPoint);

        var (from, to) = (options.LoadedCertificate.NotBefore.ToUniversalTime(), options.LoadedCertificate.NotAfter.ToUniversalTime());
        var name = $"CN=S2 (issuer {options.LoadedCertificate.Issuer}, valid from {from:u} to {to:u})";
        await client.WaitForEvent<TransportEvent.ConnectFailed>(failed => failed.Detail.Contains(name, StringComparison.Ordinal));
        await server.WaitForEvent<TransportEvent.Rejected>(rejected => rejected.Detail.Contains(name, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Certificate_of_another_node_is_rejected_by_both_sides()
    {
        await using var node1 = StartNode(S1);
        await using var node3 = StartNode(S3);
        node1.Transport.AddPeer(S2, node3.Transport.LocalEndPoint);
        var failed = await node1.WaitForEvent<TransportEvent.ConnectFailed>(failed => failed.Reason.IsSome);
        Assert.Equal((S2, Some(ConnectionRejectionReason.WrongCertificate)), (failed.Peer, failed.Reason));
        Assert.Contains("names rxraft://test/3; expected S2 of cluster Test", failed.Detail, StringComparison.Ordinal);

        using var client = await RawClient.Connect(node1);
        using var stream = CreateClientStream(client);
        await stream.AuthenticateAsClientAsync("x", [CreateTlsOptions(S3).LoadedCertificate], checkCertificateRevocation: false);
        await stream.WriteAsync(RawClient.EncodeHello());                   // claims to be S2, with the certificate of S3
        var rejected = await node1.WaitForEvent<TransportEvent.Rejected>(
            rejected => rejected.Reason == ConnectionRejectionReason.WrongCertificate);
        Assert.Equal(S2, rejected.Peer);
    }

    [Fact]
    public async Task Connection_without_a_certificate_is_rejected()
    {
        await using var node = StartNode(S1);
        using var client = await RawClient.Connect(node);
        using var stream = CreateClientStream(client);
        await stream.AuthenticateAsClientAsync("x");

        var rejected = await node.WaitForEvent<TransportEvent.Rejected>();
        Assert.Equal((ConnectionRejectionReason.TlsFailed, "The peer presented no certificate"), (rejected.Reason, rejected.Detail));
    }

    [Fact]
    public async Task Nodes_with_and_without_TLS_reject_each_other_and_report_the_likely_reason()
    {
        await using var withTls = StartNode(S1);
        await using var withoutTls = TestTransport.Start(S2);
        ConnectAll(withTls, withoutTls);

        var rejectedByTls = await withTls.WaitForEvent<TransportEvent.Rejected>();
        Assert.Equal(ConnectionRejectionReason.TlsFailed, rejectedByTls.Reason);
        Assert.Contains("the peer may run without TLS", rejectedByTls.Detail, StringComparison.Ordinal);
        Assert.Contains("may run without TLS", (await withTls.WaitForEvent<TransportEvent.ConnectFailed>()).Detail,
            StringComparison.Ordinal);

        var rejectedByPlaintext = await withoutTls.WaitForEvent<TransportEvent.Rejected>();
        Assert.Equal((ConnectionRejectionReason.NotRaft, "The peer uses TLS, but this node runs without TLS"),
            (rejectedByPlaintext.Reason, rejectedByPlaintext.Detail));
        Assert.Contains("it may require TLS", (await withoutTls.WaitForEvent<TransportEvent.ConnectFailed>()).Detail,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transport_starts_only_with_a_certificate_of_its_own_node()
    {
        var failure = Assert.Throws<ArgumentException>(() => StartNode(S1, CreateTlsOptions(S2)));
        Assert.Equal("Tls.Certificate (CN=S2) does not name S1: it must contain rxraft://Test/1 or node-1.Test.rxraft", failure.Message);

        await using var node = StartNode(S1);
        Assert.True(node.Transport.IsKnownNode(S1));
    }

    [Fact]
    public async Task Certificates_can_be_loaded_from_PEM_files()
    {
        var directory = Directory.CreateTempSubdirectory("rxraft").FullName;
        try
        {
            await using var node1 = StartNode(S1, SaveAndLoadPemFiles(directory, S1));
            await using var node2 = StartNode(S2, SaveAndLoadPemFiles(directory, S2));
            ConnectAll(node1, node2);
            await node1.WaitForConnection(S2);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    /// <summary>Connects S1 and S2, where S2 trusts both authorities but S1 must not accept the certificate of S2.</summary>
    /// <param name="options">The certificate of S2.</param>
    /// <param name="problem">A pattern for the reason that S1 reports, for connections in both directions.</param>
    /// <param name="likelyReason">A pattern for the reason that S2 reports.</param>
    private static async Task AssertRejected(TlsOptions options, string problem, string likelyReason)
    {
        await using var node1 = StartNode(S1);
        await using var node2 = StartNode(S2, options with { CertificateAuthorities = [TrustedAuthority, OtherAuthority] });
        ConnectAll(node1, node2);

        var inbound  = await node1.WaitForEvent<TransportEvent.Rejected>();
        var outbound = await node1.WaitForEvent<TransportEvent.ConnectFailed>(failed => failed.Reason.IsSome);
        Assert.Equal((ConnectionRejectionReason.TlsFailed, Some(ConnectionRejectionReason.TlsFailed)), (inbound.Reason, outbound.Reason));
        Assert.Matches(problem, inbound.Detail);
        Assert.Matches(problem, outbound.Detail);
        Assert.Matches(likelyReason, (await node2.WaitForEvent<TransportEvent.ConnectFailed>()).Detail);
        node1.Send(S2, Message);
        Assert.Empty(node2.ReceivedMessages);
    }

    private static TestTransport StartNode(NodeId self, TlsOptions? tls = null) =>
        TestTransport.Start(CreateOptions(self) with { Tls = tls ?? CreateTlsOptions(self) });

    /// <summary>Creates a TLS stream that accepts every server certificate.</summary>
    private static SslStream CreateClientStream(TcpClient client) =>
        new(client.GetStream(), false, (_, certificate, _, _) => certificate is not null);

    private static TlsOptions SaveAndLoadPemFiles(string directory, NodeId node)
    {
        string GetPath(string name) => Path.Combine(directory, name);
        var certificate = CreateTlsOptions(node).LoadedCertificate;
        File.WriteAllText(GetPath($"{node}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(GetPath($"{node}.key"), certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(GetPath("authority.pem"), TrustedAuthority.ExportCertificatePem());
        return TlsOptions.LoadPemFiles(GetPath($"{node}.pem"), GetPath($"{node}.key"), GetPath("authority.pem"));
    }
}
