using System.Net;
using System.Net.Sockets;

namespace Orders;

/// <summary>The real web application with one node. Its environment is Production, as after <c>dotnet run</c>.</summary>
public sealed class LivePageTests
{
    [Fact]
    public async Task Page_is_prerendered_with_its_value_and_its_script_is_served()
    {
        var (address, mails) = (FindFreeAddress(), Directory.CreateTempSubdirectory());
        await using var app = OrderService.Create(
        [
            $"--ApplicationName={typeof(Shop).Assembly.GetName().Name}", "--Environment=Production", "--Urls=http://127.0.0.1:0",
            "--Raft:Cluster=orders", "--Raft:Id=1", $"--Raft:Listen={address}", $"--Raft:Peers:1={address}",
            "--Raft:AllowInMemoryStorage=true", $"--MailDirectory={mails.FullName}", "--Logging:LogLevel:Default=Error",
        ]);
        await app.StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new(app.Urls.Single()) };

        using var placed = await http.PutAsync($"/orders/{Guid.NewGuid()}?item=tea&seconds=3600", content: null);

        Assert.Contains("<h1>Unpaid orders: 1</h1>", await http.GetStringAsync("/live"), StringComparison.Ordinal);
        Assert.Contains("Blazor", await http.GetStringAsync("/_framework/blazor.web.js"), StringComparison.Ordinal);
        await app.StopAsync();
        mails.Delete(recursive: true);
    }

    private static string FindFreeAddress()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return $"{listener.LocalEndpoint}";
    }
}
