using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>The JSON contracts of the workers and their queries.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(WorkerTable))]
[JsonSerializable(typeof(WorkerCommand))]
[JsonSerializable(typeof(WorkerResult))]
[JsonSerializable(typeof(LeaseId))]
[JsonSerializable(typeof(ProcessView))]
[JsonSerializable(typeof(GroupMember[]))]
[JsonSerializable(typeof(Share[]))]
[JsonSerializable(typeof(DueNotice))]
[JsonSerializable(typeof(JobRecord[]))]
internal sealed partial class WorkerJson : JsonSerializerContext;
