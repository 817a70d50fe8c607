using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>The JSON contracts of the settings and their queries.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(SettingsState))]
[JsonSerializable(typeof(SettingsCommand.Change))]
[JsonSerializable(typeof(SettingsCommand.Undo))]
[JsonSerializable(typeof(SettingsCommand.Reject))]
[JsonSerializable(typeof(SettingsResult))]
internal sealed partial class SettingsJson : JsonSerializerContext;
