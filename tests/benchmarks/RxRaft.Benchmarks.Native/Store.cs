using System.Text.Json.Serialization;
using Values = System.Collections.Immutable.ImmutableDictionary<string, string>;

namespace RxRaft.Benchmarks.Native;

[RaftCommand("put")]
internal sealed record Put(string Key, string Value) : ICommand<Values, int>
{
    public (Values State, int Result) Apply(Values state, ApplyContext context) => (state.SetItem(Key, Value), state.Count);
}

[JsonSerializable(typeof(Values))]
[JsonSerializable(typeof(Put))]
internal sealed partial class StoreJson : JsonSerializerContext;

internal sealed class Store() : RaftStateMachine<Values>(StoreJson.Default.Options)
{
    public override Values InitialState => Values.Empty;

    public static void AddNode(HostApplicationBuilder builder) =>
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft")).AddStateMachine(new Store()).ServeClients();
}
