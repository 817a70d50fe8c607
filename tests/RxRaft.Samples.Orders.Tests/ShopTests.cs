using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Hosting;
using RxRaft.Testing;

namespace Orders;

/// <summary>The real registrations of the service on three simulated nodes, in virtual time. Only the mail server is replaced.</summary>
public sealed class ShopTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly Guid Id = new("00000000-0000-0000-0000-000000000001");

    private readonly MailServer mailServer = new();
    private readonly SimulatedCluster cluster;

    public ShopTests()
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithServices((_, services) =>
            services.AddSingleton(mailServer).AddShop<MailServer>(new ConfigurationBuilder().Build()));
        cluster = new SimulatedCluster(options, new TestScheduler()).Start();
        cluster.RunFor(5 * Second);
    }

    private NodeId Leader => cluster.AwaitLeader();

    private Book Book => cluster.Await(GetClient(Leader).ReadStaleStateAsync()).State;

    private Status Status => Book.Orders[Id].Status;

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Unpaid_order_expires_on_time_although_the_leader_is_killed()
    {
        Propose(new Place(Id, "tea", 10 * Second));
        cluster.KillProcess(Leader);

        cluster.RunFor(9.8 * Second);
        Assert.Equal(Status.Unpaid, Status);
        cluster.RunFor(0.4 * Second);
        Assert.Equal(Status.Expired, Status);
    }

    [Fact]
    public void Orders_of_a_customer_come_in_pages()
    {
        for (var i = 1; i <= 120; i++) Propose(new Place(new($"{i:D32}"), "tea", 100 * Second, $"{i % 2}@example.com"));

        var first = cluster.Await(GetClient(Leader).ReadAsync(Shop.OrdersOf.For(("1@example.com", null))));
        var second = cluster.Await(GetClient(Leader).ReadAsync(Shop.OrdersOf.For(("1@example.com", first.Next))));

        Assert.Equal((50, null), (first.Rows.Length, second.Next));
        Assert.Equal(Book.Orders.Values.Where(order => order.Email == "1@example.com"), [.. first.Rows, .. second.Rows]);
    }

    [Fact]
    public void Paid_order_does_not_expire()
    {
        Propose(new Place(Id, "tea", 10 * Second));
        Propose(new Pay(Id));

        cluster.RunFor(20 * Second);

        Assert.Equal([Status.Unpaid, Status.Paid], mailServer.Mails.Values.Select(mail => mail.Status));
    }

    [Fact]
    public void Order_cannot_be_paid_after_an_outage_that_has_passed_its_deadline()
    {
        Propose(new Place(Id, "tea", 5 * Second));
        foreach (var node in cluster.Nodes) cluster.KillProcess(node);
        cluster.RunFor(TimeSpan.FromHours(1));
        foreach (var node in cluster.Nodes) cluster.Restart(node);
        cluster.TryRunUntil(_ => cluster.NodesInLeaderRole.Count > 0, 10 * Second);

        Propose(new Pay(Id));

        Assert.Equal(Status.Expired, Status);
    }

    [Fact]
    public void Mails_wait_for_their_server_and_for_the_next_leader_in_their_order()
    {
        mailServer.IsDown = true;
        Propose(new Place(Id, "tea", Second));
        cluster.RunFor(3 * Second);
        cluster.KillProcess(Leader);
        mailServer.IsDown = false;

        cluster.RunFor(10 * Second);

        Assert.Equal([Status.Unpaid, Status.Expired], mailServer.Mails.Values.Select(mail => mail.Status));
        Assert.Empty(Book.Unsent.Items);
    }

    [Fact]
    public void Mail_server_that_hangs_delays_no_other_domain_and_raises_an_alarm()
    {
        for (var i = 1; i <= 40; i++) Propose(new Place(new($"{i:D8}{0:D24}"), "tea", 100 * Second, "a@dead.example"));
        Propose(new Place(Id, "tea", 100 * Second));

        cluster.RunFor(0.1 * Second);
        Assert.Equal(Id, Assert.Single(mailServer.Mails.Values).OrderId);
        cluster.RunFor(62 * Second);
        Assert.Equal(AlarmKind.OutboxStuck, Assert.Single(cluster[Leader].Status.Alarms).Kind);
    }

    [Fact]
    public void Projection_continues_at_another_node_after_its_stored_position()
    {
        var file = Path.GetTempFileName();
        var (first, items) = (Leader, new List<FeedItem<Book>>());
        using (var projection = new Projection(file))
        using (GetClient(first).ObserveFeed().Subscribe(projection.Apply))
            Propose(new Place(Id, "tea", Second));
        cluster.RunFor(2 * Second);

        using (var projection = new Projection(file))
        using (GetClient(cluster.Nodes.First(node => node != first)).ObserveFeed(after: projection.Position).Subscribe(items.Add))
            cluster.RunFor(Second);
        File.Delete(file);

        Assert.DoesNotContain(items, item => item is FeedItem<Book>.Reset);
        var changed = items.OfType<FeedItem<Book>.Applied>().Select(item => Shop.FindChanged(item.Result)).OfType<Order>();
        Assert.Equal([Status.Expired], changed.Select(order => order.Status));
    }

    private IRaftClient<Book> GetClient(NodeId node) => cluster.GetClient<Book>(node);

    private void Propose(ICommand<Book> command) => cluster.Await(GetClient(Leader).ProposeAsync(command), 5 * Second);

    private sealed class MailServer : IOutboxHandler<Mail>
    {
        public bool IsDown { get; set; }

        /// <summary>By key, in the order of their first arrival.</summary>
        public OrderedDictionary<string, Mail> Mails { get; } = [];

        public Task HandleAsync(OutboxItem<Mail> item, WorkContext context, CancellationToken cancellationToken)
        {
            if (IsDown) throw new IOException("The mail server is down");
            if (item.Value.To == "a@dead.example") return new TaskCompletionSource().Task;

            Mails.TryAdd(item.Key, item.Value);
            return Task.CompletedTask;
        }
    }
}
