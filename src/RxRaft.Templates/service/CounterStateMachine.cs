using System.Collections.Immutable;
#if Aot
using System.Text.Json.Serialization;
#endif
using RxRaft;

namespace Service._1;

/// <summary>Every node has a copy of the state. It must be immutable.</summary>
public sealed record CounterState(ImmutableDictionary<string, long> Counts);

/// <summary>A command, with the name under which it is stored. Its result is the new count.</summary>
[RaftCommand("increment")]
public sealed record Increment(string Name) : ICommand<CounterState, long>
{
    // Every node runs this and must get the same result. Do not use I/O or random numbers. For the time, use context.WallClock.
    public (CounterState, long) Apply(CounterState state, ApplyContext context)
    {
        var count = state.Counts.GetValueOrDefault(Name) + 1;
        return (new(state.Counts.SetItem(Name, count)), count);
    }
}

#if Aot
/// <summary>A native program needs all types here that become JSON: in the state machine, in queries and in endpoints.</summary>
[JsonSerializable(typeof(CounterState))]
[JsonSerializable(typeof(Increment))]
[JsonSerializable(typeof(long))]
public sealed partial class CounterJson : JsonSerializerContext;

public sealed class CounterStateMachine() : RaftStateMachine<CounterState>(CounterJson.Default.Options)
#else
public sealed class CounterStateMachine : RaftStateMachine<CounterState>
#endif
{
    public static readonly RaftQuery<CounterState, string, long> Count =
        new("count", (state, name) => state.Counts.GetValueOrDefault(name));

    public override CounterState InitialState => new(ImmutableDictionary<string, long>.Empty);
}
