using System.Collections.Immutable;

namespace RxRaft.Tests;

internal sealed record Payment(string Account, int Amount);

internal sealed record Balances(ImmutableDictionary<string, int> ByAccount);

/// <summary>A state machine whose releases differ by their properties.</summary>
internal sealed class Wallet : JsonStateMachine<Balances, Payment, int>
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

    public RaftPart<Balances, Payment, int> AsPart(string name = "wallet") => new(name, this);
}
