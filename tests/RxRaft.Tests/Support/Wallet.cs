using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Tests;

internal sealed record Payment(string Account, int Amount);

internal sealed record Balances(ImmutableDictionary<string, int> ByAccount);

/// <summary>A state machine whose releases differ by their properties.</summary>
internal sealed class Wallet : PlainStateMachine<Balances, Payment, int>
{
    /// <summary>Turns 100 - 5 into 105, without a feature level.</summary>
    public static Wallet Changed => new() { GetAmount = (payment, _) => Math.Abs(payment.Amount) };

    public Func<Payment, ApplyContext, int> GetAmount { get; init; } = (payment, _) => payment.Amount;

    public int Result { get; init; }

    public (int Min, int Max) Levels { get; init; } = (1, 1);

    public Func<Balances, Balances> Upgrade { get; init; } = state => state;

    public Func<Balances, Balances> Compare { get; init; } = state => state;

    public override object GetComparedValue(Balances state) => Compare(state);

    public override Balances InitialState => new(ImmutableDictionary<string, int>.Empty);

    public override int MinFeatureLevel => Levels.Min;

    public override int MaxFeatureLevel => Levels.Max;

    public override Balances UpgradeState(Balances state, int featureLevel) => Upgrade(state);

    public override (Balances State, int Result) Apply(Balances state, Payment command, ApplyContext context)
    {
        var balance = state.ByAccount.GetValueOrDefault(command.Account) + GetAmount(command, context);
        return (new(state.ByAccount.SetItem(command.Account, balance)), Result);
    }

    public NamedWallet AsNamed(string name = "wallet") => new(this) { GivenName = name };
}

internal sealed record Savings(ImmutableDictionary<string, int> ByAccount);

/// <summary>Has the rule of a <see cref="Wallet"/>, but a type of state of its own, so that it can run beside one.</summary>
internal sealed class NamedWallet(Wallet rules) : PlainStateMachine<Savings, Payment, int>
{
    public override Savings InitialState => new(rules.InitialState.ByAccount);

    public override (Savings State, int Result) Apply(Savings state, Payment command, ApplyContext context)
    {
        var (next, result) = rules.Apply(new(state.ByAccount), command, context);
        return (new(next.ByAccount), result);
    }
}

/// <summary>What tests do with three nodes that have the default settings and a <see cref="Wallet"/>.</summary>
internal static class Wallets
{
    public static VirtualCluster<Balances, Payment, int> Start()
    {
        var options = VirtualCluster.Defaults with { Protocol = ProtocolOptions.Default };
        var cluster = new VirtualCluster<Balances, Payment, int>(options, new Wallet(), VirtualCluster.AcceptAnyState<Balances>());
        cluster.Advance(6);
        return cluster;
    }

    extension(VirtualCluster<Balances, Payment, int> test)
    {
        public PlainNode<Balances, Payment, int> Main => test[1];

        public PlainNode<Savings, Payment, int> Named => new(test.Main.Node);

        public NodeId[] Stopped => [.. test.Cluster.Nodes.Where(node => test.Cluster.GetState(node).HasAlarm(AlarmKind.ApplyStopped))];

        public int ReadBalance() => test.Cluster.Await(test.Main.ReadAsync(state => state.ByAccount["Acme"]));

        public void Pay(params int[] amounts) => test.Pay(test.Main, "Acme", amounts);

        public void Pay<TState>(PlainNode<TState, Payment, int> node, string account, params int[] amounts)
        {
            foreach (var amount in amounts) test.Await(node.ProposeAsync(new(account, amount)));
            test.Advance(1.2);
        }

        /// <summary>Restarts all nodes with a release of the wallet beside the main one.</summary>
        public NamedWallet DeployNamed(Wallet release)
        {
            var machine = release.AsNamed();
            test.ConfigureNode = node => node with { StateMachines = [.. node.StateMachines, machine] };
            test.Deploy(new Wallet());
            return machine;
        }
    }
}
