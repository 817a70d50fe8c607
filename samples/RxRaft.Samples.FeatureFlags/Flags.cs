using System.Collections.Immutable;
using RxRaft;

namespace FeatureFlags;

/// <summary>The replicated state.</summary>
internal sealed record Flags(ImmutableDictionary<string, bool> ByName);

/// <summary>Turns a flag on or off, and returns whether it existed.</summary>
[RaftCommand("set")]
internal sealed record SetFlag(string Name, bool IsOn) : ICommand<Flags, bool>
{
    public (Flags, bool) Apply(Flags flags, ApplyContext context) =>
        (new(flags.ByName.SetItem(Name, IsOn)), flags.ByName.ContainsKey(Name));
}

/// <summary>Deletes a flag, and returns whether it existed.</summary>
[RaftCommand("delete", FreesMemory = true)]
internal sealed record DeleteFlag(string Name) : ICommand<Flags, bool>
{
    public (Flags, bool) Apply(Flags flags, ApplyContext context) => (new(flags.ByName.Remove(Name)), flags.ByName.ContainsKey(Name));
}

internal sealed class FlagStore : RaftStateMachine<Flags>
{
    public override Flags InitialState => new(ImmutableDictionary<string, bool>.Empty);
}
