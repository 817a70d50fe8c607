global using Accounts = System.Collections.Immutable.ImmutableDictionary<string, long>;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using LanguageExt;

namespace RxRaft.Verification.Bank;

[RaftCommand("deposit")]
internal sealed record Deposit(string Account, long Amount) : ICommand<Accounts, long>
{
    public (Accounts, long) Apply(Accounts accounts, ApplyContext context)
    {
        var balance = accounts.GetValueOrDefault(Account) + Amount;
        return (accounts.SetItem(Account, balance), balance);
    }
}

internal sealed class Bank() : RaftStateMachine<Accounts>(Contracts.Default.Options)
{
    public static readonly RaftQuery<Accounts, string, long> BalanceOf =
        new("balance", (accounts, name) => accounts.GetValueOrDefault(name));

    public override Accounts InitialState => Accounts.Empty;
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
internal sealed class Constant<T>(T initial, JsonSerializerOptions? options) : RaftStateMachine<T>(options)
{
    public override T InitialState => initial;

    public override bool AllowsMutableTypes => initial is Forgetful;
}

/// <summary>The command of each <see cref="Constant{T}"/>.</summary>
[RaftCommand("touch")]
internal sealed record Touch
    : ITouch<Deposit>, ITouch<Mixture>, ITouch<Forgetful>, ITouch<ImmutableSortedSet<string>>, ITouch<ImmutableHashSet<string>>;

internal interface ITouch<T> : ICommand<T, long>
{
    (T, long) ICommand<T, long>.Apply(T state, ApplyContext context) => (state, 0);
}

[JsonSerializable(typeof(Accounts))]
[JsonSerializable(typeof(Deposit))]
[JsonSerializable(typeof(Touch))]
[JsonSerializable(typeof(Mixture))]
[JsonSerializable(typeof(Forgetful))]
[JsonSerializable(typeof(ImmutableSortedSet<string>))]
[JsonSerializable(typeof(ImmutableHashSet<string>))]
internal sealed partial class Contracts : JsonSerializerContext;
