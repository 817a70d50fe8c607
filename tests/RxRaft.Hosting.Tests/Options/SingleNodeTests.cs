using System.IO;
using System.Linq;
using System.Net;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>In Development, a node needs no settings.</summary>
public sealed class SingleNodeTests : IDisposable
{
    private readonly DirectoryInfo data = Directory.CreateTempSubdirectory("rxraft-");

    public void Dispose() => data.Delete(recursive: true);

    [Fact]
    public async Task First_write_does_not_wait_for_an_election_timeout()
    {
        using var host = Create(Environments.Development, ("MinElectionTimeout", "00:01:00"));

        Assert.Equal(1, await StartAndPropose(host));
    }

    [Fact]
    public async Task One_warning_says_what_was_assumed()
    {
        using var host = Create(Environments.Development);
        await StartAndPropose(host);

        var address = host.Services.GetTransport().LocalEndPoint;
        var warning = Assert.Single(
            host.Services.GetFakeLogCollector().GetSnapshot(), log => log is { Level: LogLevel.Warning, Category: "RxRaft.Hosting" });
        Assert.Equal(IPAddress.Loopback, address.Address);
        Assert.Contains($"only node of the cluster 'development', at {address}, with its data in memory", warning.Message);
    }

    [Fact]
    public async Task Data_directory_keeps_the_state_in_small_files()
    {
        for (var run = 1; run <= 2; run++)
        {
            using var host = Create(Environments.Development, ("DataDirectory", data.FullName), ("MinElectionTimeout", "00:00:00.1"));
            Assert.Equal(run, await StartAndPropose(host));
        }

        Assert.InRange(data.GetFiles("*", SearchOption.AllDirectories).Sum(file => file.Length), 1, 2 << 20);
    }

    [Theory]
    [InlineData("Cluster", "bank", "Peers is empty")]
    [InlineData("Id", "1", "Peers is empty")]
    [InlineData("IdFromHostName", "true", "Peers is empty")]
    [InlineData("Listen", "127.0.0.1:7001", "Peers is empty")]
    [InlineData("Join", "true", "Peers is empty")]
    [InlineData("Tls:CertificatePath", "node.pem", "Peers is empty")]
    [InlineData("Peers:2", "localhost:7002", "Id is missing")]
    [InlineData("Pears:2", "localhost:7002", "Pears is not a known option")]
    public async Task Incomplete_settings_are_an_error(string name, string value, string problem)
    {
        using var host = Create(Environments.Development, (name, value));

        var refusal = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains(problem, refusal.Message);
    }

    [Theory]
    [InlineData("Production")]
    [InlineData("Staging")]
    public async Task Missing_settings_are_an_error_outside_Development(string environment)
    {
        using var host = Create(environment);

        var refusal = await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());

        Assert.Contains("Peers is empty", refusal.Message);
        Assert.Contains("Only in the environment Development", refusal.Message);
    }

    private static IHost Create(string environment, params (string, string?)[] options)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment });
        builder.Logging.AddFakeLogging();
        builder.Services.AddRaft(TestOptions.CreateSection(options)).AddStateMachine(new ListStateMachine());
        return builder.Build();
    }

    private static async Task<int> StartAndPropose(IHost host)
    {
        await host.StartAsync();
        return await host.Services.GetPlainClient<Arr<string>, string, int>().ProposeAsync("a");
    }
}
