using RxRaft;

namespace Examples.V1;

// begin-snippet: time-durations
public sealed record Holder(string Owner, TimeSpan Until);

[RaftCommand("acquire")]
public sealed record Acquire(string Owner, TimeSpan Duration) : ICommand<Holder, bool>
{
    public (Holder, bool) Apply(Holder holder, ApplyContext context) =>
        context.ElapsedTime >= holder.Until ? (new(Owner, context.ElapsedTime + Duration), true) : (holder, false);
}

public sealed class LockService : RaftStateMachine<Holder>
{
    public override Holder InitialState => new("", TimeSpan.Zero);
}
// end-snippet
