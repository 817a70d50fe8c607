using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.Hosting.NamedMachines;
using RxRaft.Testing;

namespace RxRaft.Hosting;

[Trait(Category.Name, Category.Integration)]
public sealed class RaftBuilderTests
{
    private readonly List<string> events = [];

    [Theory]
    [InlineData("job", "machine", "serve", "leader")]
    [InlineData("serve", "leader", "machine", "job")]
    [InlineData("machine", "leader", "job", "serve")]
    public void Calls_work_in_any_order(params string[] calls)
    {
        using var test = new VirtualCluster(services => _ = calls.Aggregate(services.AddSingleton(events).AddRaft(_ => { }), Call));
        var client = test.Cluster.AddClient("web", services => services.AddRaftClient(_ => { }).AddStateMachine(new PostOffice()));

        test.Call(client, (IRaftClient<Post> post) => post.ProposeAsync(new Send("letter")));
        test.Advance(65);

        Assert.Equal(["job", "leader", "letter"], events.Distinct().Order());

        static RaftBuilder Call(RaftBuilder raft, string call) => call switch
        {
            "job" => raft.AddJob<Recorder>("report", "* * * * *"),
            "machine" => AddPostOffice(raft),
            "serve" => raft.ServeClients(),
            _ => raft.AddLeaderService<Recorder>(),
        };
    }

    [Fact]
    public void One_function_registers_both_a_node_and_a_client()
    {
        using var test = new VirtualCluster(services => Register(services.AddRaft(_ => { })));
        var client = test.Cluster.AddClient("web", services => Register(services.AddRaftClient(_ => { })));

        test.Call(client, (IRaftClient<Post> post) => post.ProposeAsync(new Send("letter")));
        test.Advance(1);

        Assert.Equal(["leader", "letter"], events);

        void Register(RaftBuilder raft)
        {
            AddPostOffice(raft).AddWorkers().AddSettings().Services.AddSingleton(events);
            if (raft.IsNode) raft.ServeClients().AddLeaderService<Recorder>();
        }
    }

    [Fact]
    public void Client_has_no_leader_service() => Assert.Contains("AddSingletonService", Assert.Throws<InvalidOperationException>(
        () => new ServiceCollection().AddRaftClient(_ => { }).AddLeaderService<Recorder>()).Message);

    [Fact]
    public void Client_serves_no_clients() => Assert.StartsWith("ServeClients needs a node", Assert.Throws<InvalidOperationException>(
        () => new ServiceCollection().AddRaftClient(_ => { }).ServeClients()).Message);

    [Fact]
    public void Node_serves_no_state_machine_unless_it_is_asked_to()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }).AddStateMachine(new Notes()));
        var client = test.Cluster.AddClient("web", services => services.AddRaftClient(_ => { }).AddStateMachine(new Notes()));

        var failure = Assert.Throws<RaftRequestException>(() => test.Call(client, (IRaftClient<string> notes) => notes.ReadStateAsync()));

        Assert.Contains("ServeClients", failure.Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Two_state_machines_without_a_name_fail_the_start(bool isNode)
    {
        await using var hosts = new HostCluster(1, (builder, section) =>
            (isNode ? builder.Services.AddRaft(section) : builder.Services.AddRaftClient(section))
            .AddStateMachine(new Counter()).AddStateMachine(ListStateMachine.Instance));

        var failure = await Assert.ThrowsAsync<ArgumentException>(() => isNode ? hosts.StartAll() : hosts.StartClient());

        Assert.Matches("Counter and ListStateMachine both have the name 'main'.*override string Name", failure.Message);
    }

    [Fact]
    public async Task State_machine_that_needs_its_own_client_fails_the_start()
    {
        await using var hosts = new HostCluster(1, (builder, section) => builder.Services.AddRaftClient(section)
            .AddStateMachine(new Notes())
            .AddStateMachine(services =>
            {
                _ = services.GetRequiredService<IRaftClient<string>>();
                return new PostOffice();
            }));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => hosts.StartClient());

        Assert.Contains("create the state machine without that client", failure.Message);
    }

    private static RaftBuilder AddPostOffice(RaftBuilder raft) => raft.AddStateMachine(
        new PostOffice(), office => office.AddOutbox<string, Recorder>(post => post.Letters, key => new MarkSent(key)));

    private sealed record Post(Outbox<string> Letters);

    [RaftCommand("send")]
    private sealed record Send(string Text) : ICommand<Post, bool>
    {
        public (Post, bool) Apply(Post post, ApplyContext context) => (new(post.Letters.Add(Text, context)), true);
    }

    [RaftCommand("mark-sent")]
    private sealed record MarkSent(string Key) : ICommand<Post, bool>
    {
        public (Post, bool) Apply(Post post, ApplyContext context) => (new(post.Letters.Remove(Key)), true);
    }

    private sealed class PostOffice : RaftStateMachine<Post>
    {
        public override Post InitialState => new(new Outbox<string>("letters"));
    }

    private sealed class Recorder(List<string> events) : BackgroundService, IOutboxHandler<string>, IScheduledJob
    {
        public Task HandleAsync(OutboxItem<string> item, WorkContext context, CancellationToken cancellationToken) => Add(item.Value);

        public Task ExecuteAsync(JobContext context, CancellationToken cancellationToken) => Add("job");

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Add("leader");

        private Task Add(string text)
        {
            events.Add(text);
            return Task.CompletedTask;
        }
    }
}
