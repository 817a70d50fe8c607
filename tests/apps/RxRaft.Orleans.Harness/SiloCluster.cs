using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace RxRaft.Orleans.Harness;

/// <summary>Silos in processes, and a client in this one. The silos 1 to 3 are the voters. Each start of a silo has new ports.</summary>
internal sealed class SiloCluster : ProcessCluster, IAsyncDisposable
{
    private readonly Dictionary<int, string> voters;
    private readonly string[] settings;
    private readonly IHost client;

    /// <param name="redis">The address of a server that replaces RxRaft; null for RxRaft.</param>
    /// <param name="membership">Properties of <see cref="ClusterMembershipOptions"/>, as Name=value.</param>
    public SiloCluster(string? redis, params string[] membership)
    {
        voters = Enumerable.Range(1, 3).ToDictionary(id => id, id => $"127.0.0.1:{GetPeerPort(GetName(id))}");
        settings =
        [
            .. membership.Select(setting => $"--Membership:{setting}"),
            .. redis is not null ? [$"--Redis={redis}"] : voters.SelectMany(voter =>
                new[] { $"--Raft:Peers:{voter.Key}={voter.Value}", $"--RaftClient:Addresses:{voter.Key - 1}={voter.Value}" }),
            "--Raft:Cluster=orleans", "--RaftClient:Cluster=orleans", "--Raft:Storage:SegmentBytes=1048576",
        ];
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = settings });
        builder.Services.AddHealthChecks().AddRaftReadiness();
        builder.UseOrleansClient(orleans =>
            (redis is null ? orleans.UseRaftClustering(SiloProgram.AddCluster(builder)) : orleans.UseRedisClustering(redis))
            .Configure<ClientMessagingOptions>(options => options.ResponseTimeout = TimeSpan.FromSeconds(5))
            .Configure<GatewayOptions>(options => options.GatewayListRefreshPeriod = TimeSpan.FromSeconds(2)));
        client = builder.Build();
    }

    /// <summary>The silos that should be members, by number.</summary>
    public SortedDictionary<int, SiloProcess> Silos { get; } = [];

    public IGrainFactory Grains => client.Services.GetRequiredService<IGrainFactory>();

    public static string GetName(int number) => $"silo{number:00}";

    public void Start(params IEnumerable<int> numbers)
    {
        foreach (var number in numbers)
        {
            var (name, ports) = (GetName(number), FreePorts.GetPorts(2));
            string[] node = voters.TryGetValue(number, out var address) ? [$"--Raft:Id={number}", $"--Raft:Listen={address}"] : [];
            Silos[number] = new(name, Start(name, Programs.Dotnet(
            [
                typeof(SiloProgram).Assembly.Location, $"--Orleans:Name={name}", .. settings, .. node,
                $"--SiloPort={ports[0]}", $"--GatewayPort={ports[1]}", $"--Raft:DataDirectory={GetPath(name)}",
            ])));
        }
    }

    public Task StartClientAsync() => client.StartAsync();

    /// <summary>Returns a silo that the others should soon declare dead.</summary>
    public SiloProcess Remove(int number) => Silos.Remove(number, out var silo) ? silo : throw new ArgumentException($"No silo {number}");

    /// <summary>Waits until each of <see cref="Silos"/> knows that exactly these are members, and active.</summary>
    public async Task WaitForMembersAsync()
    {
        var expected = string.Join(' ', Silos.Values.Select(silo => $"{silo.Name}:Active"));
        foreach (var silo in Silos.Values) await Wait.UntilAsync(async () => await silo.AskAsync("members") == expected, expected);
    }

    /// <summary>Waits for a leader of the Raft cluster, and returns the number of its silo.</summary>
    public async Task<int> GetLeaderAsync()
    {
        var leader = 0;
        await Wait.UntilAsync(async () =>
            (await client.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Values.Single()
                is { Status: HealthStatus.Healthy, Description: { } description }
            && int.TryParse(Regex.Match(description, @"\bS(\d)").Groups[1].Value, out leader));
        return leader;
    }

    public async ValueTask DisposeAsync()
    {
        await client.StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        client.Dispose();
        Dispose();
    }
}
