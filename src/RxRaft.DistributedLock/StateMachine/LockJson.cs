using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace RxRaft.DistributedLock;

/// <summary>The JSON contracts of snapshots and queries.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(LockSnapshot))]
[JsonSerializable(typeof(Grant[]))]
internal sealed partial class LockJson : JsonSerializerContext
{
    public static SystemTextJsonSerializer<T> CreateSerializer<T>() =>
        new(new JsonSerializerOptions { TypeInfoResolver = JsonTypeInfoResolver.Combine(Coordination.LeaseTable.JsonContracts, Default) });
}
