global using Bookings = System.Collections.Immutable.ImmutableList<RxRaft.Verification.Service.Booking>;

namespace RxRaft.Verification.Service;

internal sealed record Booking(string Id, long Cents);

/// <summary>A list of bookings. The result of a command is the position of its booking, from 0.</summary>
/// <remarks>A ledger does not look for duplicates, so that a command that is applied twice shows.</remarks>
internal abstract class Ledger(Action beforeApply, params Type[] commands) : RaftStateMachine<Bookings>(commandTypes: commands)
{
    public override Bookings InitialState => [];

    /// <summary>Creates the command with this stored name.</summary>
    public abstract ICommand<Bookings, int> CreateCommand(string name, string id, long euros);

    public override (Bookings State, TResult Result) Apply<TResult>(
        Bookings state, ICommand<Bookings, TResult> command, ApplyContext context)
    {
        beforeApply();
        return base.Apply(state, command, context);
    }
}

/// <summary>Version 1 has only deposits.</summary>
internal sealed class LedgerV1(Action beforeApply) : Ledger(beforeApply, typeof(Deposit))
{
    public override ICommand<Bookings, int> CreateCommand(string name, string id, long euros) =>
        name == "deposit" ? new Deposit(id, euros) : throw new BadHttpRequestException($"Version 1 has no command '{name}'");

    [RaftCommand("deposit")]
    private sealed record Deposit(string Id, long Euros) : ICommand<Bookings, int>
    {
        public (Bookings, int) Apply(Bookings state, ApplyContext context) => (state.Add(new(Id, checked(Euros * 100))), state.Count);
    }
}

/// <summary>Version 2 has a command that version 1 cannot read, and a changed rule: a deposit costs one cent.</summary>
internal sealed class LedgerV2(Action beforeApply) : Ledger(beforeApply, typeof(Deposit), typeof(Withdrawal))
{
    public override int MaxFeatureLevel => 2;

    public override ICommand<Bookings, int> CreateCommand(string name, string id, long euros) =>
        name == "deposit" ? new Deposit(id, euros) : new Withdrawal(id, euros);

    [RaftCommand("deposit")]
    private sealed record Deposit(string Id, long Euros) : ICommand<Bookings, int>
    {
        public (Bookings, int) Apply(Bookings state, ApplyContext context) =>
            (state.Add(new(Id, checked(Euros * 100) - (context.FeatureLevel >= 2 ? 1 : 0))), state.Count);
    }

    [RaftCommand("withdrawal"), FeatureLevel(Added = 2)]
    private sealed record Withdrawal(string Id, long Euros) : ICommand<Bookings, int>
    {
        public (Bookings, int) Apply(Bookings state, ApplyContext context) => (state.Add(new(Id, -checked(Euros * 100))), state.Count);
    }
}
