using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>Nodes that serve clients; by default with a <see cref="Counter"/>, whose commands must be applied exactly once.</summary>
internal sealed class Cluster(World world, int size)
{
    public const double ElectionTimeout = 500;

    private readonly SortedSet<long> applied = [];

    public World World => world;

    public int[] Founders { get; } = [.. Enumerable.Range(1, size)];

    public Limits Limits { get; init; } = Limits.Default;

    public int StatePadding { get; init; }

    public int ResultPadding { get; init; }

    public int FeatureLevel { get; init; } = 1;

    public RaftQuery[] Queries { get; init; } = [Counter.Divided, Counter.Multiples];

    public Func<TcpTransport, RaftNodeOptions, RaftNode> StartNode { get => field ?? StartCounter; init; }

    public List<Server> Servers { get; } = [];

    /// <summary>The values of the commands, in the order in which they were applied.</summary>
    public List<long> Order { get; } = [];

    public Server Leader => Servers.Where(server => server.IsLeader).MaxBy(server => server.Node.State.CurrentTerm.Value)!;

    /// <summary>Sets frames of 64 KiB, and returns limits that fit into them.</summary>
    public static Limits UseSmallFrames(World world)
    {
        world.Options = world.Options with { MaxFrameBytes = 64 << 10 };
        return new() { MaxAppendBytes = 16 << 10, MaxCommandBytes = 40_000, SnapshotChunkBytes = 16 << 10 };
    }

    public Cluster Start()
    {
        Servers.AddRange(Founders.Select(id => new Server(this, id, at: null, new InMemoryStorage())));
        AwaitLeader();
        return this;
    }

    public void AwaitLeader()
    {
        world.Await(() => Servers.Exists(server => server.IsLeader), 20 * ElectionTimeout, "A leader is elected");
        world.Run(150);
    }

    public void Restart(Server server, int? at = null) =>
        Servers[Servers.IndexOf(server)] = new(this, (int)server.Id.Value, at ?? server.Number, server.Storage);

    public void SetIsolated(Server server, bool isCut) => Servers.ForEach(other => server.SetCut(other, isCut));

    /// <summary>Proposes commands at the leader itself, and waits for them.</summary>
    public void Propose(int count = 1, int padding = 0)
    {
        var node = new PlainNode<Padded, Padded, Padded>(Leader.Node);
        var calls = Enumerable.Range(0, count).Select(_ => node.ProposeAsync(new(world.NextNumber(), padding)));
        world.Await(Task.WhenAll(calls), 2_000, "The leader applies commands");
    }

    private RaftNode StartCounter(TcpTransport transport, RaftNodeOptions options)
    {
        var node = RaftNode.Run(options, new Counter(OnApplied)
        {
            StatePadding = StatePadding,
            ResultPadding = ResultPadding,
            MaxLevel = FeatureLevel,
            MinClientLevel = FeatureLevel,
            GivenQueries = Queries,
        });
        node.ServeClients(transport);
        return node;
    }

    private void OnApplied(long place, long command)
    {
        if (place > Order.Count)
        {
            world.Check(applied.Add(command), "A command is applied once");
            Order.Add(command);
        }

        world.Check(Order[(int)place - 1] == command, "All nodes apply the same commands");
    }
}
