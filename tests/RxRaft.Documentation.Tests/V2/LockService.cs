using RxRaft;

namespace Examples.V2;

public sealed record Holder(string Owner, TimeSpan Until);

// begin-snippet: upgrades-example
[RaftCommand("acquire")]
public sealed record Acquire(string Owner, TimeSpan Duration, bool? Force = null) : ICommand<Holder, bool>
{
    public (Holder, bool) Apply(Holder holder, ApplyContext context)
    {
        var renews = context.FeatureLevel >= 2 && Owner == holder.Owner;        // old commands keep the old rule
        return context.ElapsedTime >= holder.Until || renews || Force == true
            ? (new(Owner, context.ElapsedTime + Duration), true)
            : (holder, false);
    }
}

public sealed class LockService : RaftStateMachine<Holder>
{
    public override Holder InitialState => new("", TimeSpan.Zero);

    public override int MaxFeatureLevel => 2;

    public override int GetFeatureLevel(ICommand<Holder> command) => command is Acquire { Force: not null } ? 2 : 1;
}
// end-snippet
