global using FlagMap = System.Collections.Immutable.ImmutableDictionary<string, bool>;
using RxRaft;

namespace FeatureFlags;

/// <summary>Turns a flag on or off; null deletes it.</summary>
internal sealed record SetFlag(string Name, bool? IsOn);

/// <summary>The replicated state. The result of a command says whether the flag existed.</summary>
internal sealed class Flags : JsonStateMachine<FlagMap, SetFlag, bool>
{
    public override FlagMap InitialState => FlagMap.Empty;

    public override (FlagMap State, bool Result) Apply(FlagMap flags, SetFlag command, ApplyContext context) =>
        (command.IsOn is { } isOn ? flags.SetItem(command.Name, isOn) : flags.Remove(command.Name), flags.ContainsKey(command.Name));
}
