using System.Net;
using System.Net.Http;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft.Transport;

namespace RxRaft.Tool;

public sealed class HttpDialerTests
{
    private readonly IPEndPoint address = FreePorts.GetEndPoint();
    private readonly X509Certificate2 certificate = new CertificateRequest("CN=db", ECDsa.Create(), HashAlgorithmName.SHA256)
        .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));

    [Theory]
    [InlineData("http", false)]
    [InlineData("https", true)]
    public async Task Request_is_answered_although_the_first_address_is_dead(string scheme, bool accepts)
    {
        if (!DeadAddress.IsSupported) return;

        using var dead = new DeadAddress(new(IPAddress.IPv6Loopback, address.Port), accepts);
        await using var server = await StartServer(useTls: scheme == "https");

        Assert.Equal("up", await Get($"{scheme}://db:{address.Port}"));
    }

    [Fact]
    public async Task Certificate_of_another_host_is_rejected()
    {
        if (!DeadAddress.IsSupported) return;

        await using var server = await StartServer(useTls: true);

        var failure = await Assert.ThrowsAsync<HttpRequestException>(() => Get($"https://other:{address.Port}"));

        Assert.Matches(
            $"^TLS handshake with {address}: .*RemoteCertificateNameMismatch",
            Assert.IsType<ConnectFailedException>(failure.InnerException).Message);
    }

    private async Task<string> Get(string url)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.CertificateChainPolicy =
            new() { TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { certificate } };
        handler.UseDialer(new() { LookUp = _ => [IPAddress.IPv6Loopback, IPAddress.Loopback] });
        using var http = new HttpClient(handler);
        return await http.GetStringAsync(new Uri(url));
    }

    private async Task<WebApplication> StartServer(bool useTls)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(address, listen =>
        {
            if (useTls) listen.UseHttps(certificate);
        }));
        var server = builder.Build();
        server.MapGet("/", () => "up");
        await server.StartAsync();
        return server;
    }
}
