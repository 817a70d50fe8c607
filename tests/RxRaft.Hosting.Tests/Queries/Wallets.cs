using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Concurrency;

namespace RxRaft.Hosting.Queries;

internal sealed record Wallets(ImmutableSortedDictionary<int, long> Balances)
{
    public long Get(int owner) => Balances.GetValueOrDefault(owner);

    public Wallets Add(int owner, long amount) => new(Balances.SetItem(owner, Get(owner) + amount));

    public Wallets AddToAll(long amount) => Balances.Keys.Aggregate(this, (wallets, owner) => wallets.Add(owner, amount));
}

internal abstract record WalletCommand : ICommand<Wallets, int>
{
    public (Wallets State, int Result) Apply(Wallets state, ApplyContext context) => this switch
    {
        Pay(var owner, var amount) => (state.Add(owner, amount), 0),
        Move(var from, var to) => (state.Add(from, -1).Add(to, 1), 0),
        Bonus => (state.AddToAll(1), 0),
        Raffle when (int)(context.Index.Value % WalletMachine.Owners) is var winner => (state.Add(winner, 1), winner),
        _ => (state, 0),
    };
}

[RaftCommand("pay")]
internal sealed record Pay(int Owner, long Amount = 1) : WalletCommand;

[RaftCommand("move")]
internal sealed record Move(int From, int To) : WalletCommand;

/// <summary>Changes all wallets.</summary>
[RaftCommand("bonus")]
internal sealed record Bonus : WalletCommand;

/// <summary>Changes a wallet that only its result names.</summary>
[RaftCommand("raffle")]
internal sealed record Raffle : WalletCommand;

/// <summary>Changes nothing.</summary>
[RaftCommand("audit")]
internal sealed record Audit : WalletCommand;

/// <summary>Its second level adds 1,000 to each wallet.</summary>
internal sealed class WalletMachine(int maxLevel = 1, RaftQuery[]? queries = null) : RaftStateMachine<Wallets>
{
    public const int Owners = 6;

    public static readonly RaftQuery<Wallets, int, long> Plain = new("plain", (wallets, owner) => wallets.Get(owner));

    public static readonly RaftQuery<Wallets, int, long> Keyed = AddKeys(new("keyed", (wallets, owner) => wallets.Get(owner)));

    /// <summary>It declares only payments.</summary>
    public static readonly RaftQuery<Wallets, int, long> Incomplete =
        new RaftQuery<Wallets, int, long>("incomplete", (wallets, owner) => wallets.Get(owner)).ChangedBy((Pay pay) => [pay.Owner]);

    public static readonly FeedFilter<Wallets, int> Payments =
        new("payments", (wallets, _) => wallets, keys: (command, _) => command is Pay pay ? [pay.Owner] : []);

    /// <summary>It includes only payments, although other commands change a wallet too.</summary>
    public static readonly FeedFilter<Wallets, int> IncompleteWallet =
        new("incomplete-wallet", Select, keys: (command, _) => command is Pay pay ? [pay.Owner] : []);

    public static readonly FeedFilter<Wallets, int> Wallet = new("wallet", Select, (command, result, owner) => command switch
    {
        Pay pay => pay.Owner == owner,
        Move move => move.From == owner || move.To == owner,
        Raffle => (int)result! == owner,
        _ => command is Bonus,
    });

    public override IEnumerable<RaftQuery> Queries => queries ?? base.Queries;

    public override Wallets InitialState => new(ImmutableSortedDictionary<int, long>.Empty);

    public override int MaxFeatureLevel => maxLevel;

    public static RaftQuery<Wallets, int, long> AddKeys(RaftQuery<Wallets, int, long> query) => query
        .ChangedBy((Pay pay) => [pay.Owner])
        .ChangedBy((Move move) => [move.From, move.To])
        .ChangedBy((Raffle _, int winner) => [winner])
        .ChangedBy<Bonus>();

    public static WalletCommand Draw(Random random) => random.Next(12) switch
    {
        0 => new Bonus(),
        1 => new Raffle(),
        2 => new Audit(),
        < 6 => new Move(random.Next(Owners), random.Next(Owners)),
        _ => new Pay(random.Next(Owners), random.Next(-1, 2)),
    };

    /// <summary>Starts a cluster of one node, with the settings of production.</summary>
    /// <param name="scheduler">Null for real threads.</param>
    public static RaftNode StartNode(IScheduler? scheduler, Limits? limits = null)
    {
        var members = ClusterConfiguration.Of(1);
        var options = new RaftNodeOptions
        {
            Id = new(1),
            InitialConfiguration = members,
            Transport = new InMemoryNetwork(members).Connect(new(1)),
            Storage = new InMemoryStorage(),
            Protocol = ProtocolOptions.Paper with { Limits = limits ?? new() },
            Scheduler = scheduler,
            CheckDeterminism = false,
        };
        return RaftNode.Start(options, new WalletMachine());
    }

    public override Wallets UpgradeState(Wallets state, int featureLevel) => state.AddToAll(1_000);

    private static Wallets Select(Wallets wallets, int owner) => new(wallets.Balances.Clear().Add(owner, wallets.Get(owner)));
}
