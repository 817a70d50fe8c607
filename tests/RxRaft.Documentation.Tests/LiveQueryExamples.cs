using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Channels;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Documentation;
using RxRaft.Testing;

namespace Examples.Composing;

// begin-snippet: live-queries-signalr
public sealed class BalanceHub(IRaftClient<Accounts> ledger) : Hub
{
    public ChannelReader<int> Watch(string name, CancellationToken stop)
    {
        var latest = Channel.CreateBounded<int>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        ledger.Observe(Ledger.Balance.For(name)).Subscribe(
            balance => latest.Writer.TryWrite(balance), error => latest.Writer.TryComplete(error), () => latest.Writer.TryComplete(), stop);
        return latest.Reader;
    }
}
// end-snippet

public sealed class LiveQueryExamples : IDisposable
{
    // begin-snippet: live-queries-keys
    public static readonly RaftQuery<Accounts, string, int> Balance =
        new RaftQuery<Accounts, string, int>("balance", (accounts, name) => accounts.Balances[name])
            .ChangedBy((Transfer transfer) => [transfer.From, transfer.To]);
    // end-snippet

    private readonly SimulatedCluster cluster;
    private readonly IRaftClient<Accounts> ledger;

    public LiveQueryExamples()
    {
        cluster = new(SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new Ledger()), new TestScheduler());
        ledger = cluster.Start().GetClient<Accounts>(cluster.Nodes[0]);
    }

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Keys_lead_a_transfer_to_its_observer()
    {
        // begin-snippet: live-queries-example
        using var subscription = ledger.Observe(Ledger.Balance.For("bob")).Subscribe(
            balance => Console.WriteLine($"Bob has {balance}"),
            error => Console.WriteLine($"The query has failed: {error.Message}"));
        // end-snippet

        var value = ledger.Observe(Balance.For("bob")).Skip(1).FirstAsync().ToTask();
        cluster.RunFor(TimeSpan.FromSeconds(5));
        Pay(7);

        Assert.Equal(7, cluster.Await(value));
    }

    [Fact]
    public void Hub_keeps_only_the_latest_value_until_its_stream_is_cancelled()
    {
        using var hub = new BalanceHub(ledger);
        using var stop = new CancellationTokenSource();
        var values = hub.Watch("bob", stop.Token);

        Pay(10);
        Pay(20);
        stop.Cancel();
        Pay(40);

        Assert.True(values.TryRead(out var balance));
        Assert.Equal((30, 0), (balance, values.Count));
    }

    [Fact]
    public void Guide_shows_the_component_of_the_order_sample()
    {
        var component = File.ReadAllText(Path.Combine(Page.Root, "samples/RxRaft.Samples.Orders/LiveOrders.razor"));
        var guide = Page.All.Single(page => page.Path == "src/docs/guides/live-queries.md");

        Assert.Contains($"```razor\n{component}```", guide.Text, StringComparison.Ordinal);
    }

    private void Pay(int amount)
    {
        cluster.Await(ledger.ProposeAsync(new Transfer("ada", "bob", amount)));
        cluster.RunFor(TimeSpan.FromSeconds(1));
    }
}
