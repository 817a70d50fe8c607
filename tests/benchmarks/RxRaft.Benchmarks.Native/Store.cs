using System.Text.Json.Serialization;
using Values = System.Collections.Immutable.ImmutableDictionary<string, string>;

namespace RxRaft.Benchmarks.Native;

internal sealed record Put(string Key, string Value);

[JsonSerializable(typeof(Values))]
[JsonSerializable(typeof(Put))]
internal sealed partial class StoreJson : JsonSerializerContext;

internal sealed class Store() : JsonStateMachine<Values, Put, int>(StoreJson.Default.Options)
{
    public override Values InitialState => Values.Empty;

    public static void AddNode(HostApplicationBuilder builder) =>
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"), new Store()).ServeClients();

    public override (Values State, int Result) Apply(Values values, Put put, ApplyContext context) =>
        (values.SetItem(put.Key, put.Value), values.Count);
}
