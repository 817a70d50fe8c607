using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>The JSON contracts of the settings and their queries.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(SettingsState))]
[JsonSerializable(typeof(SettingsCommand))]
[JsonSerializable(typeof(SettingsResult))]
internal sealed partial class SettingsJson : JsonSerializerContext;
