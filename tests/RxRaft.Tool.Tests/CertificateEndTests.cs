using System.Linq;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading;
using FeatureFlags;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Transport;

namespace RxRaft.Tool;

/// <summary>Open connections whose certificates end. The node and the operator ada have one authority each, and trust both.</summary>
[Trait(Category.Name, Category.Integration), Trait(Category.Name, Category.Slow)]
public sealed class CertificateEndTests : IAsyncLifetime
{
    private static readonly byte[] SerialNumber = [1, 2, 3];

    private readonly HostCluster hosts = new(count: 1) { Options = { ["Cluster"] = "flags" } };
    private readonly IPEndPoint operatorAddress = FreePorts.GetEndPoint(), listAddress = FreePorts.GetEndPoint();
    private readonly X509Certificate2 ofNodes = CreateAuthority("nodes"), ofClients = CreateAuthority("clients");
    private WebApplication? listServer;
    private volatile bool isRevoked;

    public enum End { Expiry, RemovedAuthority, Revocation }

    private static DateTimeOffset Now => DateTimeOffset.UtcNow;

    private int ClientCount => hosts.GetService<TcpTransport>(S1).Clients.Count;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls($"http://{listAddress}");
        listServer = builder.Build();
        listServer.Run(http => http.Response.Body.WriteAsync(CreateRevocationList()).AsTask());
        await listServer.StartAsync();
        Trust("node", ofNodes, ofClients);
        Trust("ada", ofNodes, ofClients);
        Issue("node", "rxraft://flags/1", ofNodes, TimeSpan.FromDays(1));
    }

    public async ValueTask DisposeAsync()
    {
        await hosts.DisposeAsync();
        await listServer!.DisposeAsync();
    }

    [Theory]
    [InlineData(End.Expiry), InlineData(End.RemovedAuthority), InlineData(End.Revocation)]
    public async Task Feed_of_an_operator_ends_with_its_certificate(End end)
    {
        await StartNodeAsync(end);
        var feed = ToolRun.Run("feed", "--follow", "--url", $"{operatorAddress}",
            "--ca", GetPath("ada.ca"), "--cert", GetPath("ada.pem"), "--key", GetPath("ada.key"));
        await WaitUntil(() => hosts.GetLogRecords().Any(record => record.Message.Contains("GET /raft/feed", StringComparison.Ordinal)));

        Cause(end);

        (await feed).Fails(ExitCode.NotAllowed, "is not accepted");
    }

    [Theory]
    [InlineData(End.Expiry), InlineData(End.RemovedAuthority), InlineData(End.Revocation)]
    public async Task Connection_of_a_client_ends_with_its_certificate(End end)
    {
        await StartNodeAsync(end);
        await using var client = await ConnectAsync();

        Cause(end);

        await WaitUntil(() => ClientCount == 0);
    }

    [Fact]
    public async Task Client_leaves_a_node_whose_authority_it_no_longer_trusts()
    {
        await StartNodeAsync(End.RemovedAuthority);
        await using var client = await ConnectAsync();

        Trust("ada", ofClients);

        await WaitUntil(() => ClientCount == 0);
    }

    [Theory]
    [InlineData(false, true, false), InlineData(true, true, true), InlineData(true, false, false)]
    public async Task Only_a_known_revocation_ends_the_trust(bool revokes, bool isListReachable, bool ends)
    {
        Issue("ada", "rxraft://flags/client/ada", ofClients, TimeSpan.FromDays(1));
        var node = new TlsCredentials(GetTls("node").LoadOrThrow() with { RevocationMode = X509RevocationMode.Online }, Now);
        var chain = node.Verify(GetTls("ada").LoadOrThrow().LoadedCertificate, [], Now);
        isRevoked = revokes;
        if (!isListReachable) await listServer!.StopAsync(CancellationToken.None);

        Assert.Equal(ends, (await node.Revocations!.CheckAsync(chain, Now)).IsSome);
    }

    private static X509Certificate2 CreateAuthority(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name} {Guid.NewGuid():N}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request.CreateSelfSigned(Now.AddDays(-2), Now.AddDays(60));
    }

    /// <remarks>It is valid only briefly, because .NET keeps a list until its next update is due.</remarks>
    private byte[] CreateRevocationList()
    {
        var list = new CertificateRevocationListBuilder();
        if (isRevoked) list.AddEntry(SerialNumber, Now.AddHours(-1));
        return list.Build(ofClients, crlNumber: Now.Ticks, Now.AddSeconds(5), HashAlgorithmName.SHA256, thisUpdate: Now.AddHours(-1));
    }

    private async Task StartNodeAsync(End end)
    {
        hosts.Register = (builder, section) =>
            builder.Services.AddRaft(section).AddStateMachine(new FlagStore()).ServeClients().AddOperatorServer();
        var tls = GetTls("node");
        await hosts.Start(S1,
            $"OperatorListen={operatorAddress}", "Clients:ada:IsOperator=true", $"Tls:CertificatePath={tls.CertificatePath}",
            $"Tls:PrivateKeyPath={tls.PrivateKeyPath}", $"Tls:CertificateAuthorityPath={tls.CertificateAuthorityPath}",
            $"Tls:RevocationMode={(end == End.Revocation ? X509RevocationMode.Online : X509RevocationMode.NoCheck)}").WaitAsync(MaxWait);
        await hosts.GetService<IRaftClient<Flags>>(S1).ReadStateAsync();
        Issue("ada", "rxraft://flags/client/ada", ofClients, end == End.Expiry ? TimeSpan.FromSeconds(15) : TimeSpan.FromDays(1));
    }

    private async Task<RaftClient> ConnectAsync()
    {
        RaftClientOptions options = new() { Cluster = "flags", Addresses = [hosts.GetAddress(S1)], Tls = GetTls("ada") };
        var client = RaftClient.Connect(options, new FlagStore());
        await client.GetClient<Flags>().ProposeAsync(new SetFlag("a", true));
        return client;
    }

    private void Cause(End end)
    {
        if (end == End.RemovedAuthority) Trust("node", ofNodes);
        isRevoked = end == End.Revocation;
    }

    private void Issue(string owner, string uri, X509Certificate2 authority, TimeSpan lifetime)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={owner}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(NodeCertificate.CreateAlternativeNames([uri]));
        request.CertificateExtensions.Add(
            CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([$"http://{listAddress}/{Guid.NewGuid():N}.crl"]));
        using var certificate = request.Create(authority, Now.AddDays(-1), Now + lifetime, SerialNumber);
        File.WriteAllText(GetPath($"{owner}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(GetPath($"{owner}.key"), key.ExportPkcs8PrivateKeyPem());
    }

    private void Trust(string owner, params X509Certificate2[] authorities) =>
        File.WriteAllText(GetPath($"{owner}.ca"), new X509Certificate2Collection(authorities).ExportCertificatePems());

    private TlsOptions GetTls(string owner) => new()
    {
        CertificatePath = GetPath($"{owner}.pem"),
        PrivateKeyPath = GetPath($"{owner}.key"),
        CertificateAuthorityPath = GetPath($"{owner}.ca"),
    };

    private string GetPath(string name) => hosts.GetPath(name);
}
