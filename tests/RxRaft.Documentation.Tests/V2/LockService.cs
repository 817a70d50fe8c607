using RxRaft;

namespace Examples.V2;

public sealed record Holder(string Owner, TimeSpan Until);

[RaftCommand("acquire")]
public sealed record Acquire(string Owner, TimeSpan Duration, [FeatureLevel(Added = 2)] bool Force = false) : ICommand<Holder, bool>
{
    public (Holder, bool) Apply(Holder holder, ApplyContext context)
    {
        var renews = context.FeatureLevel >= 2 && Owner == holder.Owner;        // old commands keep the old rule
        return context.ElapsedTime >= holder.Until || renews || Force
            ? (new(Owner, context.ElapsedTime + Duration), true)
            : (holder, false);
    }
}

public sealed class LockService : RaftStateMachine<Holder>
{
    public override Holder InitialState => new("", TimeSpan.Zero);
}
