using System.Collections.Generic;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Mvc;

namespace RxRaft.AspNetCore;

/// <summary>The JSON contracts of the endpoints. They do not depend on the options of the application.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(ErasureReport))]
[JsonSerializable(typeof(IEnumerable<TableReport>))]
[JsonSerializable(typeof(IEnumerable<JobStatus>))]
[JsonSerializable(typeof(JobStatus))]
[JsonSerializable(typeof(IEnumerable<SettingsHistoryEntry>))]
[JsonSerializable(typeof(ImmutableSortedDictionary<string, string>))]
[JsonSerializable(typeof(AddMemberRequest))]
[JsonSerializable(typeof(TransferLeadershipRequest))]
[JsonSerializable(typeof(ChangeSettingsRequest))]
[JsonSerializable(typeof(ChangeSettingsResponse))]
[JsonSerializable(typeof(RevokeRequest))]
[JsonSerializable(typeof(ProblemDetails))]
[JsonSerializable(typeof(IEnumerable<IEnumerable<double?>>))]
[JsonSerializable(typeof(IEnumerable<TermMark>))]
internal sealed partial class EndpointJson : JsonSerializerContext;
