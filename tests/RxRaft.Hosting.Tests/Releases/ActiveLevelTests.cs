using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;
using static RxRaft.Hosting.Releases.Reservations;

namespace RxRaft.Hosting.Releases;

/// <summary>What the callers of a new release learn about the active level, while that level is held and when it rises.</summary>
public sealed class ActiveLevelTests : IDisposable
{
    private static readonly NodeId S1 = new(1);

    private readonly List<NodeId> upgraded = [];
    private readonly SimulatedCluster cluster;
    private bool holdsUpgrades = true;
    private string machineName = "main";

    public ActiveLevelTests() =>
        cluster = new(SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices(Register), new HistoricalScheduler());

    public static TheoryData<string, bool> AdditionsAtBothClients => new MatrixTheoryData<string, bool>(Additions.Keys, [false, true]);

    private static Dictionary<string, ICommand<Bookings, string>> Additions { get; } = new()
    {
        ["Reserve.Channel needs feature level 2: set it only if client.FeatureLevel >= 2, and otherwise leave it at its default"] =
            new Reserve("web"),
        ["Cancel needs feature level 2: send it only if client.FeatureLevel >= 2"] = new Cancel(),
        ["Seat.Window needs feature level 2: send it only if client.FeatureLevel >= 2"] = new Reserve(Seat: Seat.Window),
        ["Card needs feature level 2: send it only if client.FeatureLevel >= 2"] = new Reserve(Payment: new Card()),
        ["Reserve needs feature level 2: send it only if client.FeatureLevel >= 2"] = new Reserve(Payment: new Cash()),
    };

    public void Dispose() => cluster.Dispose();

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void Endpoint_of_the_guide_serves_beside_a_canary_and_during_a_held_rollout(int upgradedCount, bool isRemote)
    {
        StartAndUpgrade(upgradedCount);

        Assert.Equal("none", cluster.Await(Call(isRemote, client => ReserveAsync(client, "web"))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Endpoint_of_the_guide_fills_the_member_once_the_level_is_active(bool isRemote)
    {
        holdsUpgrades = false;
        StartAndUpgrade(count: 3);

        Assert.Equal("web", cluster.Await(Call(isRemote, client => ReserveAsync(client, "web"))));
    }

    [Theory]
    [InlineData(false, "main")]
    [InlineData(true, "main")]
    [InlineData(false, "desk")]
    [InlineData(true, "desk")]
    public void Observer_learns_at_once_that_the_level_has_risen(bool isRemote, string name)
    {
        machineName = name;
        StartAndUpgrade(count: 3);
        List<int> levels = [];
        using var observation = Call(isRemote, client => client.FeatureLevelChanges.Subscribe(levels.Add));

        cluster.Await(FinishUpgradeAsync());
        cluster.RunFor(TimeSpan.FromSeconds(0.2));

        Assert.Equal([1, 2], levels);
    }

    [Fact]
    public void Level_is_not_reported_before_it_is_committed()
    {
        StartAndUpgrade(count: 3);
        var leader = cluster.AwaitLeader();
        var (local, remote) = (cluster.GetClient<Bookings>(leader), Call(isRemote: true, client => client));

        _ = FinishUpgradeAsync();
        cluster.RunUntil(_ => cluster.GetState(leader).Configuration.Metadata.FeatureLevel == 2, TimeSpan.FromSeconds(10));
        foreach (var follower in cluster.Nodes.Except([leader])) cluster.PowerOff(follower);
        cluster.RunFor(TimeSpan.FromSeconds(10));

        Assert.Equal((1, 1), (local.FeatureLevel, remote.FeatureLevel));
    }

    [Fact]
    public void First_value_after_a_restart_without_a_snapshot_is_the_active_level()
    {
        StartWithSecondRelease();
        foreach (var node in cluster.Nodes) cluster.PowerOff(node);
        cluster.Restart(S1);
        List<int> levels = [];
        using var local = Call(isRemote: false, client => client.FeatureLevelChanges.Subscribe(levels.Add));
        using var remote = Call(isRemote: true, client => client.FeatureLevelChanges.Subscribe(levels.Add));
        cluster.RunFor(TimeSpan.FromSeconds(5));

        foreach (var node in cluster.Nodes.Except([S1])) cluster.Restart(node);
        cluster.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal([2, 2], levels);
    }

    [Fact]
    public void Remote_client_knows_the_level_soon_after_its_start_without_a_request()
    {
        StartWithSecondRelease();

        var process = AddClient();
        cluster.RunFor(TimeSpan.FromSeconds(0.1));

        Assert.Equal(2, cluster.Invoke(process, services => services.GetBookings().FeatureLevel));
    }

    [Theory]
    [MemberData(nameof(AdditionsAtBothClients))]
    public void Rejection_names_what_needs_the_level_and_the_remedy(string remedy, bool isRemote)
    {
        // A remote client gets its answer from a node that knows none of these names.
        StartAndUpgrade(count: isRemote ? 0 : 1);

        var request = Call(isRemote, client => client.ProposeAsync(Additions[remedy]));

        var rejection = Assert.Throws<RaftRequestException>(() => cluster.Await(request));
        Assert.Equal(RejectionCause.UnsupportedFeatureLevel, rejection.Cause);
        Assert.EndsWith($"S2 S3. {remedy}", rejection.Message, StringComparison.Ordinal);
    }

    private void Register(NodeId node, IServiceCollection services)
    {
        var settings = new ConfigurationBuilder().AddCommandLine([$"HoldUpgrades={holdsUpgrades}"]).Build();
        services.AddRaft(settings).AddReservations(upgraded.Contains(node), machineName).ServeClients();
    }

    private void StartWithSecondRelease()
    {
        holdsUpgrades = false;
        upgraded.AddRange(cluster.Nodes);
        cluster.Start();
        cluster.Await(cluster.GetClient<Bookings>(cluster.AwaitLeader()).ProposeAsync(new Reserve()));
        cluster.RunFor(TimeSpan.FromSeconds(1));
    }

    private void StartAndUpgrade(int count)
    {
        cluster.Start();
        cluster.Await(cluster.GetClient<Bookings>(cluster.AwaitLeader()).ProposeAsync(new OldReserve()));
        foreach (var node in cluster.Nodes.Take(count))
        {
            cluster.Stop(node);
            cluster.RunFor(TimeSpan.FromSeconds(10));
            upgraded.Add(node);
            cluster.Restart(node);
            cluster.RunFor(TimeSpan.FromSeconds(10));
        }
    }

    private Task FinishUpgradeAsync() =>
        cluster.Invoke(cluster.AwaitLeader(), services => services.GetRequiredService<RaftOperations>().FinishUpgradeAsync());

    private SimulatedClient AddClient() =>
        cluster.AddClient("web", services => services.AddRaftClient(_ => { }).AddReservations(isNext: true, machineName));

    /// <summary>Runs code of the second release: at S1, or in a new process that has had a second to connect.</summary>
    private T Call<T>(bool isRemote, Func<IRaftClient<Bookings>, T> call)
    {
        if (!isRemote) return cluster.Invoke(S1, services => call(services.GetBookings()));

        var process = AddClient();
        cluster.RunFor(TimeSpan.FromSeconds(1));
        return cluster.Invoke(process, services => call(services.GetBookings()));
    }
}
