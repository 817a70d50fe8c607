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
    /// <summary>Read-only.</summary>
    public static JsonSerializerOptions WithLeases => field ??= CreateWithLeases();

    private static JsonSerializerOptions CreateWithLeases()
    {
        var contracts = JsonTypeInfoResolver.Combine(Coordination.LeaseTable.JsonContracts, Default);
        var options = new JsonSerializerOptions { TypeInfoResolver = contracts };
        options.MakeReadOnly();
        return options;
    }
}
