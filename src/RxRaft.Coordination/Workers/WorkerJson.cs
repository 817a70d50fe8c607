using System.Text.Json.Serialization;

namespace RxRaft.Coordination;

/// <summary>The JSON contracts of the workers and their queries.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(WorkerTable))]
[JsonSerializable(typeof(WorkerCommand.Report))]
[JsonSerializable(typeof(WorkerCommand.Drain))]
[JsonSerializable(typeof(WorkerCommand.Review))]
[JsonSerializable(typeof(WorkerCommand.ForLeases))]
[JsonSerializable(typeof(WorkerCommand.AdvanceJob))]
[JsonSerializable(typeof(WorkerCommand.EndAttempt))]
[JsonSerializable(typeof(WorkerCommand.ControlJob))]
[JsonSerializable(typeof(WorkerCommand.RemoveJob))]
[JsonSerializable(typeof(WorkerCommand.ReviewJobs))]
[JsonSerializable(typeof(LeaseResult))]
[JsonSerializable(typeof(WorkerResult))]
[JsonSerializable(typeof(LeaseId))]
[JsonSerializable(typeof(ProcessView))]
[JsonSerializable(typeof(GroupMember[]))]
[JsonSerializable(typeof(Share[]))]
[JsonSerializable(typeof(DueNotice))]
[JsonSerializable(typeof(JobRecord[]))]
internal sealed partial class WorkerJson : JsonSerializerContext;
