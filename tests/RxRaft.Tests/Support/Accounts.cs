using System.Reactive.Concurrency;
using System.Text.Json.Serialization;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>The first version of an account. It throws for a deposit of 0, and has a bug: it accepts negative deposits.</summary>
internal sealed class OldAccount : PlainStateMachine<OldAccount.State, OldAccount.Command, long>
{
    public sealed record State(long Balance);

    [JsonDerivedType(typeof(Deposit), "deposit")]
    public abstract record Command;

    public sealed record Deposit(long Amount) : Command;

    public override State InitialState => new(0);

    public override (State State, long Result) Apply(State state, Command command, ApplyContext context) =>
        command is Deposit(not 0 and var amount)
            ? (new(state.Balance + amount), state.Balance + amount)
            : throw new ArgumentException("nothing to deposit");
}

/// <summary>The second version: level 2 has a new command, a new member and a corrected rule.</summary>
/// <remarks>Its commands have a format of their own, so it states their levels by hand, and can forget one.</remarks>
internal sealed class NewAccount(bool declaresReset = true, int minLevel = 1)
    : PlainStateMachine<NewAccount.State, NewAccount.Command, long>
{
    public sealed record State(long Balance, [FeatureLevel(Added = 2)] string? Note = null);

    [JsonDerivedType(typeof(Deposit), "deposit"), JsonDerivedType(typeof(Reset), "reset")]
    public abstract record Command;

    public sealed record Deposit(long Amount, string? Note = null) : Command;

    public sealed record Reset : Command;

    public override State InitialState => new(0);

    public override int MinFeatureLevel => minLevel;

    public override int MaxFeatureLevel => 2;

    public override int GetFeatureLevel(Command command) =>
        (declaresReset && command is Reset) || command is Deposit { Note: not null } ? 2 : 1;

    public override (State State, long Result) Apply(State state, Command command, ApplyContext context) => command switch
    {
        Deposit { Amount: 0 } => throw new ArgumentException("nothing to deposit"),
        Deposit { Amount: < 0 } when context.FeatureLevel >= 2 => (state, state.Balance),
        Deposit(var amount, var note) => (new(state.Balance + amount, note), state.Balance + amount),
        _ => (InitialState, 0),
    };
}

/// <summary>Clusters with both versions of the account, in short.</summary>
internal static class Accounts
{
    public static readonly ProtocolOptions FrequentSnapshots =
        ProtocolOptions.Paper with { Snapshots = new() { Entries = 2, TrailingEntries = 0 } };

    public static SimulatedCluster Start<TState, TCommand, TResult>(
        PlainStateMachine<TState, TCommand, TResult> stateMachine, ProtocolOptions? settings = null,
        ClusterOrigin origin = ClusterOrigin.Blank, ulong seed = 1) =>
        new SimulatedCluster(
            SimulatedClusterOptions.Create(3, seed).WithStateMachine(stateMachine) with
            {
                Protocol = settings ?? ProtocolOptions.Paper,
                Origin = origin,
            },
            new HistoricalScheduler()).Start();

    extension(SimulatedCluster cluster)
    {
        public PlainNode<OldAccount.State, OldAccount.Command, long> Old(NodeId node) =>
            cluster.GetPlainNode<OldAccount.State, OldAccount.Command, long>(node);

        public PlainNode<NewAccount.State, NewAccount.Command, long> New(NodeId node) =>
            cluster.GetPlainNode<NewAccount.State, NewAccount.Command, long>(node);

        public string AwaitRejection<T>(Task<T> request) =>
            Assert.Throws<RaftRequestException>(() => cluster.Await(request)).Rejection!.Reason;

        /// <summary>Restarts nodes one by one with a version, and gives each a second.</summary>
        public void Deploy<TState, TCommand>(PlainStateMachine<TState, TCommand, long> version, params NodeId[] nodes)
        {
            foreach (var node in nodes)
            {
                cluster.Redeploy(node, () => cluster.SetStateMachine(node, version));
                cluster.RunFor(TimeSpan.FromSeconds(1));
            }
        }

        public string AwaitAlarm(NodeId node)
        {
            cluster.TryRunUntil(_ => !cluster.GetState(node).Alarms.IsEmpty, TimeSpan.FromSeconds(2));
            return Assert.Single(cluster.GetState(node).Alarms).Message;
        }
    }
}
