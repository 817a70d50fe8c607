using System.Text.Json.Serialization;

namespace RxRaft.Recording;

/// <summary>The source-generated contracts that <see cref="JournalJson"/> uses when reflection is disabled, as with Native AOT.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, IncludeFields = true, InferClosedTypePolymorphism = true)]
[JsonSerializable(typeof(NodeState))]
[JsonSerializable(typeof(JournalJson.LogStart))]
[JsonSerializable(typeof(Input))]
internal sealed partial class JournalContracts : JsonSerializerContext;
