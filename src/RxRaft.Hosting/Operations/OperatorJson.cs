using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Hosting;

/// <summary>The JSON contracts of what nodes send each other for operators. They are generated, so a trimmed program has them.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(OperatorRequest))]
[JsonSerializable(typeof(OperatorReply))]
internal sealed partial class OperatorJson : JsonSerializerContext;
