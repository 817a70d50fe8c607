using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>The JSON contracts of leases.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(LeaseTable))]
[JsonSerializable(typeof(LeaseCommand))]
[JsonSerializable(typeof(LeaseResult))]
internal sealed partial class LeaseJson : JsonSerializerContext;
