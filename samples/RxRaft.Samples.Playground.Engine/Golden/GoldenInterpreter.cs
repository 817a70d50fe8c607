using System.Threading.Tasks;
using LanguageExt;
using static LanguageExt.Prelude;
using StringMap = LanguageExt.Map<LanguageExt.ClassInstances.OrdStringOrdinal, string, string>;

namespace RxRaft.Samples.Playground;

/// <summary>Executes the commands that act on a simulated cluster, for the golden tests and the playground.</summary>
/// <remarks>The README next to the golden files describes the commands. A command that is rejected has no effect.</remarks>
/// <param name="step">The algorithm.</param>
/// <param name="onEvent">Receives the events of the cluster.</param>
/// <param name="onResult">Receives the node of a client, and its request with the result: <c>put x 1: done</c>.</param>
internal sealed class GoldenInterpreter(
    Func<NodeState, Input, Transition> step, Action<SimulationEvent> onEvent, Action<NodeId, string> onResult)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ConditionInterval = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan EndlessPause = TimeSpan.FromDays(365);

    private readonly ApplyPauses applyPauses = new(step);
    private readonly System.Collections.Generic.HashSet<NodeId> startedNodes = [];
    private Option<SimulatedCluster> simulatedCluster;      // in virtual time it holds only memory, so it is never disposed

    public SteppingScheduler Scheduler { get; } = new();

    /// <summary>The input of the latest step of any node, which <see cref="SimulationEvent.Stepped"/> does not contain.</summary>
    public Input? LastInput { get; private set; }

    /// <exception cref="InvalidOperationException">There was no command <c>cluster</c> yet.</exception>
    public SimulatedCluster Cluster =>
        simulatedCluster.IfNone(() => throw new InvalidOperationException("there is no cluster: begin with the command 'cluster'"));

    /// <exception cref="GoldenException">The command is wrong, or cannot be executed.</exception>
    /// <exception cref="PropertyViolationException">A safety property did not hold during <c>run</c>.</exception>
    public void Execute(GoldenCommand command)
    {
        try
        {
            var action = ParseAction(command);
            command.RequireNothingLeft();
            action();
        }
        catch (Exception exception) when (exception is InvalidOperationException or ArgumentException or KeyNotFoundException)
        {
            throw command.CreateError(exception.Message);
        }
    }

    /// <summary>Reads all arguments and options of a command, and returns what it does.</summary>
    private Action ParseAction(GoldenCommand command) => command.Name switch
    {
        "cluster" => CreateCluster(GoldenOptions.ReadCluster(command)),
        "storage" => InitializeStorage(ReadNode(command), GoldenOptions.ReadStorage(command)),
        "start" => ForEachNode(command, Start, Cluster.IsRunning, "is already running"),
        "crash" => ForEachNode(command, Cluster.PowerOff, node => !Cluster.IsRunning(node), "is not running"),
        "wipe" => ForEachNode(command, Cluster.WipeStorage, Cluster.IsRunning, "is running"),
        "pause" => ForEachNode(command, node => Cluster.Pause(node, EndlessPause), node => !Cluster.IsRunning(node), "is not running"),
        "resume" => ForEachNode(command, node => Cluster.Pause(node, TimeSpan.Zero), node => !Cluster.IsPaused(node), "is not paused"),
        "isolate" => ForEachNode(command, Cluster.Network.IsolateNode),
        "reconnect" => ForEachNode(command, Reconnect),
        "pause-apply" => ForEachNode(command, applyPauses.Pause),
        "resume-apply" => ForEachNode(command, applyPauses.Resume),
        "cut" => ForLink(command, Cluster.Network.BlockLink),
        "restore" => ForLink(command, RestoreLink),
        "connect-only" => ConnectOnly(Cluster, ReadNode(command), ReadNodes(command)),
        "heal" => Cluster.Network.HealAll,
        "run" => AdvanceTime(Cluster, command),
        "put" => Put(Cluster, ReadNode(command), command.ReadArgument("a key"), command.ReadArgument("a value")),
        "get" => Get(Cluster, ReadNode(command), command.ReadArgument("a key")),
        "change-members" => ChangeMembers(Cluster, ReadNode(command), ReadNodes(command)),
        "transfer-leadership" => TransferLeadership(Cluster, ReadNode(command), ReadNode(command)),
        _ => throw command.CreateError($"unknown command '{command.Name}'"),
    };

    private NodeId ReadNode(GoldenCommand command) => RequireKnown(command.ReadNode());

    private Seq<NodeId> ReadNodes(GoldenCommand command) => command.ReadNodes().Map(RequireKnown).Strict();

    private NodeId RequireKnown(NodeId node) => Cluster.Nodes.Exists(known => known == node)
        ? node
        : throw new ArgumentException($"there is no node {node}, only {TextFormat.Nodes(Cluster.Nodes)}");

    private Action CreateCluster(SimulatedClusterOptions options) => () =>
    {
        if (simulatedCluster.IsSome) throw new InvalidOperationException("there is already a cluster");
        options = options with { Step = (state, input) => applyPauses.Step(state, LastInput = input), SkipIdleTime = false };

        // Each step is a moment of its own.
        options = options with { BatchLimits = BatchPlan.Immediate with { MaxItems = 1 } };

        // The scenarios show Raft itself, which uses no wall clock.
        options = options with { CustomizeNode = node => node with { Simulation = node.Simulation with { HasWallClock = false } } };
        simulatedCluster = new SimulatedCluster(options.WithStateMachine(KeyValueStateMachine.Instance), Scheduler);
        Cluster.Events.Subscribe(onEvent);
    };

    private Action InitializeStorage(NodeId node, PersistentState state) => () => Cluster.InitializeStorage(node, state);

    private void Start(NodeId node)
    {
        startedNodes.Add(node);
        Cluster.Restart(node);
    }

    /// <summary>Executes an action for each node in the arguments, or for all nodes if there are none. Checks all nodes first.</summary>
    private Action ForEachNode(GoldenCommand command, Action<NodeId> action, Func<NodeId, bool>? hasProblem = null, string problem = "")
    {
        var nodes = command.HasArguments ? ReadNodes(command) : toSeq(Cluster.Nodes);
        var seen = new System.Collections.Generic.HashSet<NodeId>();
        foreach (var node in nodes)
        {
            if (!seen.Add(node)) throw command.CreateError($"{node} occurs twice");
            if (hasProblem?.Invoke(node) == true) throw command.CreateError($"{node} {problem}");
        }

        return () => nodes.Iter(action);
    }

    private Action ForLink(GoldenCommand command, Action<NodeId, NodeId> action)
    {
        var (from, to) = (ReadNode(command), ReadNode(command));
        return from != to ? () => action(from, to) : throw command.CreateError($"{command.Name} needs two different nodes");
    }

    private void Reconnect(NodeId node)
    {
        Cluster.Network.ReconnectNode(node);
        ForEachLinkOf(node, Cluster.Network.HealLink);
    }

    private void RestoreLink(NodeId from, NodeId to)
    {
        // No link of an isolated node works. So its isolation becomes single cuts, of which one can end.
        foreach (var node in Seq(from, to).Filter(Cluster.Network.IsIsolated).Strict())
        {
            ForEachLinkOf(node, Cluster.Network.BlockLink);
            Cluster.Network.ReconnectNode(node);
        }

        Cluster.Network.HealLink(from, to);
    }

    private void ForEachLinkOf(NodeId node, Action<NodeId, NodeId> action)
    {
        foreach (var peer in toSeq(Cluster.Nodes).Filter(peer => peer != node))
        {
            action(node, peer);
            action(peer, node);
        }
    }

    /// <summary>Connects one node with some others, and cuts all other links.</summary>
    private static Action ConnectOnly(SimulatedCluster cluster, NodeId node, Seq<NodeId> others) => () =>
    {
        foreach (var from in cluster.Nodes)
            foreach (var to in cluster.Nodes)
                if ((from == node && others.Contains(to)) || (to == node && others.Contains(from))) cluster.Network.HealLink(from, to);
                else cluster.Network.BlockLink(from, to);
    };

    private Action AdvanceTime(SimulatedCluster cluster, GoldenCommand command)
    {
        var durationOrUntil = command.ReadArgument("a duration, or until");
        if (durationOrUntil != "until")
        {
            var duration = command.ParseDuration(durationOrUntil);
            return () => RunFor(duration);
        }

        var condition = GoldenCondition.Parse(command, cluster);
        return () =>
        {
            for (var end = cluster.Now + Timeout; !condition(); RunFor(ConditionInterval))
                if (cluster.Now >= end) throw command.CreateError($"'{command.Text}' did not happen within {Timeout.TotalSeconds} s");
        };
    }

    private void RunFor(TimeSpan duration)
    {
        var end = Scheduler.Clock + duration.Ticks;
        while (Scheduler.RunNext(end)) { }
        if (Cluster.Violation is { } violation) throw violation;
    }

    private Action Put(SimulatedCluster cluster, NodeId node, string key, string value) => () => ReportResult(
        node, $"put {key} {value}", GetStore(cluster, node).ProposeAsync(new KeyValueCommand.Put(key, value)), _ => "done");

    private Action Get(SimulatedCluster cluster, NodeId node, string key) => () => ReportResult(
        node, $"get {key}", GetStore(cluster, node).ReadStateAsync(), state => state.Find(key).IfNone("no value"));

    private Action ChangeMembers(SimulatedCluster cluster, NodeId node, Seq<NodeId> voters) => () =>
    {
        var leader = cluster[node];
        foreach (var voter in voters)
            if (!startedNodes.Contains(voter)) Start(voter);
        ReportResult(
            node, $"change members to {TextFormat.Nodes(voters)}",
            leader.Operators.TryChangeMembership(new MembershipChange.Replace(NodeSet.From(voters), NodeSet.Empty)), DescribeOutcome);
    };

    private Action TransferLeadership(SimulatedCluster cluster, NodeId from, NodeId to) => () => ReportResult(
        from, $"transfer leadership to {to}", cluster[from].Operators.TryTransferLeadership(to), DescribeOutcome);

    private static string DescribeOutcome(RequestOutcome outcome) => outcome switch
    {
        RequestOutcome.Done => "done",
        RequestOutcome.Unknown => "outcome unknown",
        RequestOutcome.NotLeader => "this node is not the leader",
        RequestOutcome.Busy(var limit) => $"busy: {limit}",
        RequestOutcome.Rejected(_, var reason) => $"rejected: {reason}",
    };

    private static IRaftClient<StringMap> GetStore(SimulatedCluster cluster, NodeId node) => cluster.GetClient<StringMap>(node);

    /// <summary>Reports the result of a client request when it completes. The script does not wait for it.</summary>
    private void ReportResult<T>(NodeId node, string request, Task<T> task, Func<T, string> describe)
    {
        _ = ReportAsync();

        async Task ReportAsync() => onResult(node, $"{request}: {await GetResultAsync().ContinueInline()}");

        async Task<string> GetResultAsync()
        {
            try
            {
                return describe(await task.ContinueInline());
            }
            catch (Exception exception) when (exception is RaftRequestException or ObjectDisposedException)
            {
                return exception.Message;
            }
        }
    }
}
