using System.Collections.Immutable;
using System.Linq;
using System.Text.Json;

namespace RxRaft.Benchmarks;

internal sealed record Deposit(string Account, long Amount)
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 1_000).Select(number => $"account-{number}")];

    /// <summary>Returns one of a thousand accounts.</summary>
    public static string DrawAccount() => Names[Random.Shared.Next(Names.Length)];
}

/// <summary>The state machine of the README.</summary>
internal sealed class Bank : JsonStateMachine<ImmutableDictionary<string, long>, Deposit, long>
{
    public override ImmutableDictionary<string, long> InitialState => ImmutableDictionary<string, long>.Empty;

    public override (ImmutableDictionary<string, long> State, long Result) Apply(
        ImmutableDictionary<string, long> accounts, Deposit deposit, ApplyContext context)
    {
        var balance = accounts.GetValueOrDefault(deposit.Account) + deposit.Amount;
        return (accounts.SetItem(deposit.Account, balance), balance);
    }
}

/// <summary>The bank on raw bytes: it does its own work, and RxRaft only that of a raw command.</summary>
internal sealed class RawBank : IStateMachine<ImmutableDictionary<string, long>, ReadOnlyMemory<byte>, long>
{
    private readonly Bank bank = new();

    public ImmutableDictionary<string, long> InitialState => bank.InitialState;

    public ISerializer<ImmutableDictionary<string, long>> StateSerializer => bank.StateSerializer;

    public ISerializer<ReadOnlyMemory<byte>> CommandSerializer { get; } = new CountingStateMachine().CommandSerializer;

    public ISerializer<long> ResultSerializer => bank.ResultSerializer;

    public (ImmutableDictionary<string, long> State, long Result) Apply(
        ImmutableDictionary<string, long> accounts, ReadOnlyMemory<byte> command, ApplyContext context) =>
        bank.Apply(accounts, JsonSerializer.Deserialize<Deposit>(command.Span)!, context);
}
