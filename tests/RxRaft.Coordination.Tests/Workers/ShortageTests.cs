using System.Collections.Generic;
using System.Collections.Immutable;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Coordination;

/// <summary>A full disk, a full log and a full state have one rule for what still passes.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class ShortageTests : VirtualCluster
{
    private const int LimitBytes = 400_000, PageBytes = 10_000;

    private readonly Shop shop = new();
    private readonly List<string> starts = [];
    private ICommand<Stock, int> handlerCommand = new Count();
    private int handlerCalls;
    private bool isReceiverUp = true;

    public static TheoryData<RejectionCause> Causes => [RejectionCause.LowDiskSpace, RejectionCause.LogFull, RejectionCause.StateFull];

    [Theory, MemberData(nameof(Causes))]
    public void Running_work_survives_also_an_election(RejectionCause cause)
    {
        Start(cause);
        var active = AddReplica("a");
        AddReplica("b");

        RunShort(cause);
        Cluster.PowerOff(Leader);
        Advance(40);

        Assert.True(Cluster.IsRunning(active));
        Assert.Equal(["a"], starts);
    }

    [Fact]
    public void Leader_stays_if_no_successor_could_keep_the_leases()
    {
        Start(RejectionCause.LowDiskSpace);
        var active = AddReplica("a");
        RunShort(RejectionCause.LowDiskSpace);
        var leader = Leader;

        Cluster.SetDiskSpace(Follower, DiskSpace.Critical);
        Advance(3);
        Cluster.SetDiskSpace(leader, DiskSpace.Critical);
        Advance(40);

        Assert.Equal((leader, true), (Leader, Cluster.IsRunning(active)));
        Assert.Equal(RejectionCause.LowDiskSpace, Assert.Throws<RaftRequestException>(() => Propose(leader, new Clear())).Cause);
    }

    [Theory, MemberData(nameof(Causes))]
    public void Work_of_a_dead_process_gets_a_successor(RejectionCause cause)
    {
        Start(cause);
        var active = AddReplica("a");
        RunShort(cause);

        AddReplica("b");
        Cluster.KillProcess(active);
        Advance(12);

        Assert.Equal(["a", "b"], starts);
    }

    [Theory, MemberData(nameof(Causes))]
    public void Known_key_gets_its_earlier_result_and_a_new_one_is_rejected(RejectionCause cause)
    {
        Start(cause);
        var client = AddReplica("a");
        var first = Propose(Leader, new Count(), "known");
        RunShort(cause);

        foreach (var caller in new object[] { Leader, Follower, client })
        {
            Assert.Equal(first, Propose(caller, new Count(), "known"));
            Assert.Equal(cause, Assert.Throws<RaftRequestException>(() => Propose(caller, new Count(), "new")).Cause);
        }
    }

    [Fact]
    public void Known_key_with_another_command_gets_no_result()
    {
        Start(RejectionCause.LowDiskSpace);
        var client = AddReplica("a");
        Propose(Leader, new Write("first"), "known");
        RunShort(RejectionCause.LowDiskSpace);

        foreach (var caller in new object[] { Follower, client })
        {
            var failure = Assert.Throws<RaftRequestException>(() => Propose(caller, new Write("second"), "known"));
            Assert.Equal(RejectionCause.IdempotencyKeyReused, failure.Cause);
        }
    }

    [Fact]
    public void Known_key_gets_its_earlier_result_when_there_is_no_room_for_a_session()
    {
        Start(RejectionCause.LowDiskSpace);
        var first = Propose(Leader, new Count(), "known");
        foreach (var node in Cluster.Nodes) Cluster.SetDiskSpace(node, DiskSpace.Critical);
        Advance(3);

        foreach (var caller in new object[] { Follower, AddReplica("a") })
        {
            Assert.Equal(first, Propose(caller, new Count(), "known"));
            Assert.Equal(RejectionCause.LowDiskSpace, Assert.Throws<RaftRequestException>(() => Propose(caller, new Count(), "new")).Cause);
        }
    }

    [Fact]
    public void Handler_of_an_outbox_cannot_grow_a_full_state_without_end()
    {
        Start(RejectionCause.StateFull);
        (isReceiverUp, handlerCommand) = (false, new Write(new('x', PageBytes)));
        for (var mail = 0; mail < 100; mail++) Propose(Leader, new Send());
        RunShort(RejectionCause.StateFull);

        isReceiverUp = true;
        Advance(70);

        var pages = Call(Leader, (IRaftClient<Stock> stock) => stock.ReadStateAsync()).Pages.Count;
        Assert.InRange(pages * PageBytes * sizeof(char), LimitBytes * 5 / 4, 2 * LimitBytes);
    }

    [Theory, MemberData(nameof(Causes))]
    public void Outbox_whose_handler_records_a_result_drains(RejectionCause cause)
    {
        Start(cause);
        isReceiverUp = false;
        for (var mail = 0; mail < 5; mail++) Propose(Leader, new Send());
        RunShort(cause);

        isReceiverUp = true;
        Advance(70);

        var state = Call(Leader, (IRaftClient<Stock> stock) => stock.ReadStateAsync());
        Assert.Equal((5, 5, 0), (handlerCalls, state.Count, state.Mails.Items.Count));
    }

    [Theory, MemberData(nameof(Causes))]
    public void Settings_and_commands_that_free_memory_pass(RejectionCause cause)
    {
        Start(cause);
        RunShort(cause);

        Await(Use(Follower, (RaftSettings settings) => settings.SetAsync("Import:IsEnabled", "false")));
        Assert.Equal(0, Propose(Follower, new Clear()));
    }

    [Fact]
    public void Essential_commands_stop_before_a_full_log_has_doubled()
    {
        Start(RejectionCause.LogFull);
        RunShort(RejectionCause.LogFull);

        var refusal = Assert.Throws<RaftRequestException>(() =>
        {
            for (var bytes = 0; bytes < LimitBytes; bytes += PageBytes) Propose(Follower, new Clear(new('x', PageBytes)));
        });

        Assert.Equal(RejectionCause.LogFull, refusal.Cause);
    }

    private void Start(RejectionCause cause)
    {
        Create(Defaults with { CheckDeterminism = false, Storage = Defaults.Storage with { CanFillUp = true } }, Add, false).Start();
        Advance(5);

        void Add(NodeId node, IServiceCollection services) => services.AddSingleton(this).AddRaft(Configure)
            .AddStateMachine(shop, own => own.AddOutbox<int, Sender>(stock => stock.Mails, key => new MarkSent(key)))
            .ServeClients().AddWorkers().AddSettings();

        void Configure(RaftOptions node) => node.Protocol = cause == RejectionCause.StateFull
            ? node.Protocol with { Limits = new() { MaxStateBytes = LimitBytes } }
            : node.Protocol with { Snapshots = new() { MaxLogBytes = LimitBytes } };
    }

    /// <summary>Disks run low one after another, each time at the leader.</summary>
    private void RunShort(RejectionCause cause)
    {
        shop.CannotSave = cause == RejectionCause.LogFull;
        for (var step = 0; cause == RejectionCause.LowDiskSpace && step < 3; step++)
        {
            Cluster.SetDiskSpace(Leader, DiskSpace.Low);
            Advance(3);
        }

        var refusal = Assert.Throws<RaftRequestException>(() =>
        {
            for (var page = 0; page < 100; page++, Advance(0.1)) Propose(Cluster.Nodes[0], new Write(new('x', PageBytes)));
        });
        Assert.Equal(cause, refusal.Cause);
        Advance(2);
    }

    private SimulatedClient AddReplica(string name)
    {
        var client = Cluster.AddClient(name, services => services.AddScoped(_ => new Service(() => starts.Add(name)))
            .AddRaftClient(_ => { }).AddStateMachine(shop).AddSingletonService<Service>(OnLeaseLost.Exit, "shop"));
        Advance(2);
        return client;
    }

    private int Propose(object caller, ICommand<Stock, int> command, string? key = null) =>
        Call(caller, (IRaftClient<Stock> stock) => key is null ? stock.ProposeAsync(command) : stock.ProposeAsync(command, key));

    private sealed record Stock(ImmutableList<string> Pages, int Count, Outbox<int> Mails);

    [RaftCommand("write")]
    private sealed record Write(string Page) : ICommand<Stock, int>
    {
        public (Stock, int) Apply(Stock stock, ApplyContext context) => (stock with { Pages = stock.Pages.Add(Page) }, 0);
    }

    [RaftCommand("clear", FreesMemory = true)]
    private sealed record Clear(string Reason = "") : ICommand<Stock, int>
    {
        public (Stock, int) Apply(Stock stock, ApplyContext context) => (stock with { Pages = [] }, 0);
    }

    [RaftCommand("count")]
    private sealed record Count : ICommand<Stock, int>
    {
        public (Stock, int) Apply(Stock stock, ApplyContext context) => (stock with { Count = stock.Count + 1 }, stock.Count + 1);
    }

    [RaftCommand("send")]
    private sealed record Send : ICommand<Stock, int>
    {
        public (Stock, int) Apply(Stock stock, ApplyContext context) => (stock with { Mails = stock.Mails.Add(0, context) }, 0);
    }

    [RaftCommand("mark-sent")]
    private sealed record MarkSent(string Key) : ICommand<Stock, int>
    {
        public (Stock, int) Apply(Stock stock, ApplyContext context) => (stock with { Mails = stock.Mails.Remove(Key) }, 0);
    }

    private sealed class Shop : RaftStateMachine<Stock>
    {
        public bool CannotSave { get; set; }

        public override Stock InitialState => new([], 0, new("mails"));

        public override object GetComparedValue(Stock state) => CannotSave ? throw new FormatException() : state;
    }

    private sealed class Sender(ShortageTests test, IRaftClient<Stock> stock) : IOutboxHandler<int>
    {
        public async Task HandleAsync(OutboxItem<int> item, WorkContext context, CancellationToken cancellationToken)
        {
            if (!test.isReceiverUp) throw new TimeoutException();

            test.handlerCalls++;
            await stock.ProposeAsync(test.handlerCommand, cancellationToken);
        }
    }

    private sealed class Service(Action onStart) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            onStart();
            return Task.CompletedTask;
        }
    }
}
