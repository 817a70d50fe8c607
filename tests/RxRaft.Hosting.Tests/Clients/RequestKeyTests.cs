using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Testing;

namespace RxRaft.Hosting.Clients;

/// <summary>Idempotency keys with a lifetime of 20 s, at nodes and at a remote client.</summary>
public sealed class RequestKeyTests : IDisposable
{
    private const int Lifetime = 20;

    private VirtualCluster test = null!;

    private DateTimeOffset Now => test.Use(test.Leader, (TimeProvider time) => time.GetUtcNow());

    private long Total => test.Call(test.Leader, (IRaftClient<Till> till) => till.ReadStateAsync()).Total;

    public void Dispose() => test.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Key_with_another_command_is_refused_without_the_first_result(bool isRemote)
    {
        var caller = Start(isRemote);
        Assert.Equal(4711, Propose(test.Leader, new Pay(4711), new("key")));

        var failure = Assert.Throws<RaftRequestException>(() => Propose(caller, new Pay(5), new("key")));

        Assert.Equal((RequestFailure.Rejected, RejectionCause.IdempotencyKeyReused), (failure.Failure, failure.Cause));
        Assert.Contains("was applied", failure.Message);
        Assert.DoesNotContain("4711", failure.Message);
        Assert.Equal(4711, Propose(caller, new Pay(4711), new("key")));
    }

    [Fact]
    public void Key_with_another_type_of_command_is_refused()
    {
        var caller = Start();
        Propose(caller, new Pay(1), new("key"));

        Assert.Equal(RejectionCause.IdempotencyKeyReused, FindCause(caller, new Order(1), new("key")));
    }

    [Fact]
    public void Observable_refuses_a_key_with_another_command()
    {
        var caller = Start();
        Propose(caller, new Pay(1), new("key"));

        var second = test.Use(caller, (IRaftClient<Till> till) => till.Propose(new Pay(2), new RequestKey("key")).Retry(2).ToTask());

        Assert.Equal(RejectionCause.IdempotencyKeyReused, test.AwaitFailure<RaftRequestException>(second).Cause);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Fingerprint_is_compared_instead_of_the_command(bool isRemote)
    {
        var caller = Start(isRemote);
        var key = new RequestKey("key") { Fingerprint = "request" };
        Propose(test.Leader, new Pay(1), key);

        Assert.Equal(1, Propose(caller, new Pay(2), key));
        Assert.Equal(RejectionCause.IdempotencyKeyReused, FindCause(caller, new Pay(1), key with { Fingerprint = "another request" }));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Forgotten_key_with_a_time_is_refused_and_a_new_one_is_applied(bool isRemote)
    {
        var caller = Start(isRemote, new() { MaxIdempotencyKeys = 1 });
        var key = new RequestKey("key") { StartedAt = Now };
        Propose(caller, new Pay(1), key);
        test.Advance(Lifetime + 1);
        Propose(caller, new Pay(10), new("takes the room") { StartedAt = Now });

        var failure = Assert.Throws<RaftRequestException>(() => Propose(caller, new Pay(1), key));

        Assert.Equal((RejectionCause.IdempotencyKeyExpired, false), (failure.Cause, failure.IsRetrySafe));
        Assert.Equal(11, Total);
    }

    [Fact]
    public void First_command_of_a_restarted_node_has_a_fingerprint()
    {
        var node = (NodeId)Start();
        Propose(node, new Pay(1), new("key"));
        test.Cluster.PowerOff(node);
        test.Cluster.Restart(node);

        Assert.Equal(RejectionCause.IdempotencyKeyReused, FindCause(node, new Pay(2), new("key")));
    }

    [Fact]
    public void Library_level_1_keeps_its_rules()
    {
        var caller = Start(holdsUpgrades: true);
        Propose(caller, new Pay(1), new("key"));

        Assert.Equal(1, Propose(caller, new Pay(2), new("key")));
        test.Advance(Lifetime + 1);
        Assert.Equal(2, Propose(caller, new Pay(1), new("key")));
    }

    [Fact]
    public void Late_item_of_an_outbox_is_not_applied_again()
    {
        var link = new Link();
        var caller = Start(limits: new() { MaxIdempotencyKeys = 1 }, link: link);
        test.Call(caller, (IRaftClient<Till> till) => till.ProposeAsync(new Order(30)));
        test.Advance(Lifetime + 5);
        Propose(caller, new Pay(1), new("takes the room"));

        link.IsDown = false;
        test.RunUntil(() => link.Refusal is not null, "the next attempt", seconds: 70);

        Assert.Equal((RejectionCause.IdempotencyKeyExpired, 31), (link.Refusal, Total));
    }

    [Fact]
    public void Status_and_metric_show_the_age_of_the_oldest_key()
    {
        var caller = Start();
        Assert.Null(GetStatus().KeyDescription);
        Propose(caller, new Pay(1), new("old"));
        test.Advance(30);
        Propose(caller, new Pay(1), new("new"));
        test.Advance(30);

        Assert.All(GetStatus().Members, member => Assert.InRange(member.Node!.OldestKeySeconds["main"], 59, 61));
        Assert.Equal("Age of the oldest idempotency key: main 1.0 min", GetStatus().KeyDescription);
        Assert.InRange(Assert.Single(Measure("rxraft.idempotency.oldest_key.age")), 59, 61);
    }

    [Fact]
    public void Null_and_default_are_still_keys_of_text()
    {
        var node = Start();
        var till = test.Use(node, (IRaftClient<Till> client) => client);

        Assert.Throws<ArgumentNullException>("idempotencyKey", () => { _ = till.ProposeAsync(new Pay(1), default!, default); });
        Assert.Throws<ArgumentNullException>("idempotencyKey", () => till.Propose(new Pay(1), null!));
        Assert.Throws<ArgumentNullException>("key", () => till.Propose(new Pay(1), default(RequestKey)));
    }

    /// <returns>A follower, or a remote client.</returns>
    private object Start(bool isRemote = false, Limits? limits = null, bool holdsUpgrades = false, Link? link = null)
    {
        test = new(services => services.AddSingleton(link ?? new()).AddRaft(Configure).AddStateMachine(
            new Shop(), shop => shop.ServeClients().AddOutbox<int, Payer>(till => till.Payments, key => new Paid(key))));
        return isRemote
            ? test.Cluster.AddClient("remote", services => services.AddRaftClient(TestOptions.CreateSection()).AddStateMachine(new Shop()))
            : test.Follower;

        void Configure(RaftOptions options) => options.Protocol = options.Protocol with
        {
            IdempotencyKeyLifetime = TimeSpan.FromSeconds(Lifetime),
            Limits = limits ?? new(),
            HoldUpgrades = holdsUpgrades,
        };
    }

    private long Propose(object caller, ICommand<Till, long> command, RequestKey key) =>
        test.Call(caller, (IRaftClient<Till> till) => till.ProposeAsync(command, key));

    private RejectionCause FindCause(object caller, ICommand<Till, long> command, RequestKey key) =>
        Assert.Throws<RaftRequestException>(() => Propose(caller, command, key)).Cause;

    private ClusterStatus GetStatus() => test.Call(test.Follower, (RaftOperations operations) => operations.GetStatusAsync());

    private List<double> Measure(string name)
    {
        var (values, meters) = (new List<double>(), test.Use(test.Leader, (IMeterFactory factory) => factory));
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == name && instrument.Meter.Scope == meters) listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => values.Add(value));
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }

    public sealed record Till(long Total, Outbox<int> Payments);

    [RaftCommand("pay")]
    public sealed record Pay(int Amount) : ICommand<Till, long>
    {
        public (Till, long) Apply(Till till, ApplyContext context) => (till with { Total = till.Total + Amount }, till.Total + Amount);
    }

    [RaftCommand("order")]
    public sealed record Order(int Amount) : ICommand<Till, long>
    {
        public (Till, long) Apply(Till till, ApplyContext context) => (till with { Payments = till.Payments.Add(Amount, context) }, 0);
    }

    [RaftCommand("paid")]
    public sealed record Paid(string Key) : ICommand<Till, long>
    {
        public (Till, long) Apply(Till till, ApplyContext context) => (till with { Payments = till.Payments.Remove(Key) }, 0);
    }

    private sealed class Shop : RaftStateMachine<Till>
    {
        public override Till InitialState => new(0, new("payments"));
    }

    /// <summary>It breaks between the first request and its answer.</summary>
    private sealed class Link
    {
        public bool? IsDown { get; set; }

        public RejectionCause? Refusal { get; set; }
    }

    private sealed class Payer(IRaftClient<Till> till, Link link) : IOutboxHandler<int>
    {
        public async Task HandleAsync(OutboxItem<int> item, WorkContext context, CancellationToken cancellationToken)
        {
            try
            {
                if (link.IsDown != true) await till.ProposeAsync(new Pay(item.Value), item.ToRequestKey(), cancellationToken);
            }
            catch (RaftRequestException failure)
            {
                link.Refusal = failure.Cause;
            }

            if (link.IsDown ??= true) throw new TimeoutException("no answer");
        }
    }
}
