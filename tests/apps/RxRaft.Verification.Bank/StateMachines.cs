using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using LanguageExt;

namespace RxRaft.Verification.Bank;

internal sealed record Deposit(string Account, long Amount);

internal sealed class Bank() : JsonStateMachine<ImmutableDictionary<string, long>, Deposit, long>(Contracts.Default.Options)
{
    public override ImmutableDictionary<string, long> InitialState => ImmutableDictionary<string, long>.Empty;

    public override (ImmutableDictionary<string, long> State, long Result) Apply(
        ImmutableDictionary<string, long> accounts, Deposit deposit, ApplyContext context)
    {
        var balance = accounts.GetValueOrDefault(deposit.Account) + deposit.Amount;
        return (accounts.SetItem(deposit.Account, balance), balance);
    }
}

/// <summary>A state with the kinds of members that RxRaft restores or compares by reflection.</summary>
internal sealed record Mixture(
    ImmutableDictionary<string, int> IgnoringCase, IReadOnlyList<int> BehindInterface, Map<int, Deposit> Map, Option<Deposit> Last,
    (int Count, string Name) Tuple)
{
    public static readonly Mixture Filled = new(
        ImmutableDictionary.Create<string, int>(StringComparer.OrdinalIgnoreCase).Add("Ada", 1), ImmutableList.Create(2),
        Prelude.Map((3, new Deposit("ada", 3))), new Deposit("bob", 4), (5, "five"));
}

/// <summary>Loses its amount in JSON, but only a comparison of two values can show that.</summary>
internal sealed class Forgetful
{
    private long amount;

    public string Name { get; init; } = "";

    public static Forgetful Create(long amount) => new() { amount = amount };

    public override string ToString() => $"{Name} {amount}";
}

/// <summary>Keeps the state that it was given.</summary>
internal sealed class Constant<T>(T initial, JsonSerializerOptions? options) : JsonStateMachine<T, long, long>(options)
{
    public override T InitialState => initial;

    public override bool AllowsMutableTypes => initial is Forgetful;

    public override (T State, long Result) Apply(T state, long command, ApplyContext context) => (state, command);
}

[JsonSerializable(typeof(ImmutableDictionary<string, long>))]
[JsonSerializable(typeof(Deposit))]
[JsonSerializable(typeof(Mixture))]
[JsonSerializable(typeof(Forgetful))]
[JsonSerializable(typeof(ImmutableSortedSet<string>))]
[JsonSerializable(typeof(ImmutableHashSet<string>))]
internal sealed partial class Contracts : JsonSerializerContext;
