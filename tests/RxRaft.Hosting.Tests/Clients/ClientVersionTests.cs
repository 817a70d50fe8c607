using System.Collections.Concurrent;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Text.Json;
using System.Threading.Tasks;
using RxRaft.Hosting;

namespace RxRaft.Client;

/// <summary>Clients that are older or newer than the nodes.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class ClientVersionTests : IAsyncDisposable
{
    private static readonly NodeId S1 = new(1);

    private readonly ServingCluster cluster;
    private bool holdsUpgrades;

    public ClientVersionTests() => cluster = new(1) { ConfigureNode = settings => settings with { HoldUpgrades = holdsUpgrades } };

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Old_client_goes_on_working_when_members_are_added(bool hasStrictOptions)
    {
        cluster.Start(S1, new OldShop { GivenQueries = [OldShop.List] });
        var client = cluster.Connect(new OldShop(hasStrictOptions ? JsonSerializerOptions.Strict : null));
        var observed = new ConcurrentQueue<int>();
        var observation = client.Observe(OldShop.List).Do(value => observed.Enqueue(value[0].Count))
            .FirstAsync(value => value[0].Count == 3).ToTask();
        await WaitUntil(() => !observed.IsEmpty);

        await UpgradeTo(new NewShop());

        Assert.Equal(new(1, new OldShop.Aisle()), await client.ProposeAsync(new()));
        Assert.Equal(3, (await client.ProposeInOrder(Observable.Repeat(new OldShop.Order(), 2))).Count);
        Assert.Equal(3, (await client.ReadAsync(OldShop.List))[0].Count);
        Assert.Equal(3, (await client.Client.ReadStaleAsync(OldShop.List)).Result[0].Count);
        Assert.Equal(3, (await client.ReadStateAsync()).Count);
        await observation.WaitAsync(MaxWait);
        Assert.Equal("new", (await cluster.Connect(new NewShop()).ReadStateAsync()).Note);
    }

    [Theory]
    [InlineData("9.1.0+abc", true)]
    [InlineData("0.1.0", false)]
    public async Task Request_that_the_node_cannot_read_names_both_releases_if_the_client_is_newer(string release, bool isNewer)
    {
        cluster.Start(S1, new OldShop());
        await using var client = await RawClient.Connect(cluster, version: ClientVersion.Unknown with { LibraryVersion = release });

        var reason = (await client.Send(new())).Rejected.Reason;

        var versions = $"The client has RxRaft 9.1.0, but S1 has {LibraryRelease.Own}: upgrade the nodes first";
        Assert.Equal(isNewer, reason.EndsWith(versions, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(2, 1)]
    [InlineData(1, 2)]
    public async Task Client_that_is_too_old_is_rejected_before_anything_is_applied(int minLevel, int minClientLevel)
    {
        await Start(new NewShop(minLevel, minClientLevel), level: 2);
        var client = cluster.Connect(new OldShop());

        await AssertRejected(RejectionCause.ClientTooOld, client.ProposeAsync(new()));
        await AssertRejected(RejectionCause.ClientTooOld, client.Client.ReadStaleAsync(OldShop.List));
        await AssertRejected(RejectionCause.ClientTooOld, client.States.FirstAsync().ToTask());
        var results = client.ProposeInOrder(Observable.Return(new OldShop.Order()));
        var stream = await Assert.ThrowsAsync<CommandStreamException>(() => results.ToTask());

        Assert.Equal((0, 0), (stream.AppliedCount, stream.UncertainCount));
        Assert.Equal(0, (await cluster.Connect(new NewShop()).ReadStateAsync()).Count);
        Assert.Contains("upgrade it", ClientStatuses.Describe(cluster.GetTransport(S1).Clients)[0].Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Old_client_is_served_until_the_level_that_excludes_it_is_active()
    {
        holdsUpgrades = true;
        await Start(new NewShop(minClientLevel: 2), level: 1);
        var client = cluster.Connect(new OldShop());
        var observation = client.States.LastAsync().ToTask();
        Assert.Equal(1, (await client.ProposeAsync(new())).Count);

        holdsUpgrades = false;
        await UpgradeTo(new NewShop(minClientLevel: 2));
        await cluster.Connect(new NewShop()).ProposeAsync(new());

        await AssertRejected(RejectionCause.ClientTooOld, observation);
        await AssertRejected(RejectionCause.ClientTooOld, client.ProposeAsync(new()));
    }

    [Fact]
    public async Task Value_that_an_old_client_cannot_read_causes_a_documented_error()
    {
        await Start(new NewShop(), level: 2);
        await cluster.Connect(new NewShop()).ProposeAsync(new(NewShop.Kind.MoveToCellar));
        var client = cluster.Connect(new OldShop());

        await AssertRejected(RejectionCause.QueryFailed, client.ReadAsync(OldShop.List));
        await AssertRejected(RejectionCause.QueryFailed, client.States.FirstAsync().ToTask());
        var lost = await Assert.ThrowsAsync<ResultLostException>(() => client.ProposeAsync(new()));

        Assert.Contains("MaxFeatureLevel is 1", lost.Message, StringComparison.Ordinal);
        Assert.Equal(2, (await cluster.Connect(new NewShop()).ReadStateAsync()).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task New_command_is_rejected_until_its_level_is_active(bool isNodeNew)
    {
        holdsUpgrades = true;
        if (isNodeNew) cluster.Start(S1, new NewShop());
        else cluster.Start(S1, new OldShop());
        var client = cluster.Connect(new NewShop());

        await AssertRejected(RejectionCause.UnsupportedFeatureLevel, client.ProposeAsync(new(NewShop.Kind.MoveToCellar)));
        await AssertRejected(RejectionCause.UnsupportedFeatureLevel, client.ProposeAsync(new(Note: "urgent")));

        Assert.Equal(1, (await client.ProposeAsync(new())).Count);
    }

    [Fact]
    public async Task Client_without_the_rules_of_the_active_level_is_rejected()
    {
        cluster.Start(S1, new OldShop());
        var client = cluster.Connect(new NewShop(minLevel: 2));

        await AssertRejected(RejectionCause.UnsupportedFeatureLevel, client.ProposeAsync(new()));
        await AssertRejected(RejectionCause.UnsupportedFeatureLevel, client.ReadStateAsync());
    }

    [Fact]
    public async Task Argument_that_cannot_be_serialized_is_named()
    {
        var query = new RaftQuery<OldShop.Stock, double, int>("ratio", (_, _) => 0);

        await Assert.ThrowsAsync<ArgumentException>("argument", () => cluster.Connect(new OldShop()).ReadAsync(query.For(double.NaN)));
    }

    [Fact]
    public async Task Node_counts_the_clients_of_each_version_while_they_are_connected()
    {
        await Start(new NewShop(), level: 2);
        var (clients, leaving) = (cluster.GetTransport(S1).Clients, cluster.Connect(new OldShop()));
        await Task.WhenAll(
            leaving.ReadStateAsync(), cluster.Connect(new NewShop()).ReadStateAsync(), cluster.Connect(new NewShop()).ReadStateAsync());

        var expected = new ClientStatus
        {
            Application = ProgramVersion.Application,
            ApplicationVersion = "",
            Version = "",
            MinFeatureLevel = 1,
            MaxFeatureLevel = 1,
            Count = 1,
        };
        Assert.Equal(
            [expected, expected with { MaxFeatureLevel = 2, Count = 2 }],
            ClientStatuses.Describe(clients).Select(client => client with { ApplicationVersion = "", Version = "" }));
        await leaving.Client.GetOwner().DisposeAsync();
        await WaitUntil(() => ClientStatuses.Describe(clients) is [{ MaxFeatureLevel: 2 }]);
    }

    [Fact]
    public void Texts_of_a_client_are_short_and_printable()
    {
        var version = ClientVersion.FromProto(
            new() { Application = "Büro \u001b[2J\u202e\n", ApplicationVersion = new('1', 3_000), MaxFeatureLevel = -1 });

        Assert.Equal(new("Büro__[2J__", new('1', 64), "unknown", 0, 0), version);
    }

    [Fact]
    public void Status_counts_a_client_once_and_keeps_the_oldest_of_many_versions()
    {
        var ofOneNode = Enumerable.Range(1, 100).Select(level => new ClientStatus
        {
            Application = "a",
            ApplicationVersion = "1",
            Version = "1",
            MinFeatureLevel = 1,
            MaxFeatureLevel = 101 - level,
            Count = 2,
        }).ToList();

        var combined = ClientStatuses.Combine([.. ofOneNode, .. ofOneNode.Select(client => client with { Count = 1 })]);

        Assert.Equal(Enumerable.Range(1, 32), combined.Select(client => client.MaxFeatureLevel));
        Assert.Equal(("*", 200), (combined[^1].Application, combined.Sum(client => client.Count)));
    }

    private static async Task AssertRejected(RejectionCause cause, Task request)
    {
        var failure = await Assert.ThrowsAsync<RaftRequestException>(() => request.WaitAsync(MaxWait));
        Assert.Equal(cause, failure.Cause);
    }

    private async Task UpgradeTo(NewShop program)
    {
        await cluster.Stop(S1);
        await Start(program, level: 2);
    }

    private Task Start(NewShop program, int level)
    {
        cluster.Start(S1, program);
        return WaitUntil(() => cluster[S1].State is { CommitIndex.Value: > 0 } state && state.CommittedMetadata.FeatureLevel == level);
    }
}
