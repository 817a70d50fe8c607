using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace RxRaft.Verification.Service;

internal sealed record Booking(string Id, long Cents);

/// <summary>Version 1: a list of deposits. The result of a command is the position of its booking, from 0.</summary>
/// <remarks>A ledger does not look for duplicates, so that a command that is applied twice shows.</remarks>
internal sealed class LedgerV1(Action beforeApply) : JsonStateMachine<ImmutableList<Booking>, LedgerV1.Command, int>
{
    [JsonDerivedType(typeof(Deposit), "deposit")]
    public abstract record Command;

    public sealed record Deposit(string Id, long Euros) : Command;

    public override ImmutableList<Booking> InitialState => [];

    public override (ImmutableList<Booking> State, int Result) Apply(ImmutableList<Booking> state, Command command, ApplyContext context)
    {
        beforeApply();
        var (id, euros) = (Deposit)command;
        return (state.Add(new(id, checked(euros * 100))), state.Count);
    }
}

/// <summary>Version 2 has a command that version 1 cannot read, and a changed rule: a deposit costs one cent.</summary>
internal sealed class LedgerV2(Action beforeApply) : JsonStateMachine<ImmutableList<Booking>, LedgerV2.Command, int>
{
    [JsonDerivedType(typeof(Deposit), "deposit")]
    [JsonDerivedType(typeof(Withdrawal), "withdrawal")]
    public abstract record Command(string Id, long Euros);

    public sealed record Deposit(string Id, long Euros) : Command(Id, Euros);

    public sealed record Withdrawal(string Id, long Euros) : Command(Id, Euros);

    public override ImmutableList<Booking> InitialState => [];

    public override int MaxFeatureLevel => 2;

    public override int GetFeatureLevel(Command command) => command is Withdrawal ? 2 : 1;

    public override (ImmutableList<Booking> State, int Result) Apply(ImmutableList<Booking> state, Command command, ApplyContext context)
    {
        beforeApply();
        var (cents, fee) = (checked(command.Euros * 100), context.FeatureLevel >= 2 ? 1 : 0);
        return (state.Add(new(command.Id, command is Withdrawal ? -cents : cents - fee)), state.Count);
    }
}
