using System.Collections.Generic;
using RxRaft.Coordination;

namespace RxRaft.Verification;

internal static class KnownAlarms
{
    /// <summary>Those of the node, and those of the workers.</summary>
    public static IReadOnlyList<AlarmKind> All { get; } =
        [.. AlarmKind.BuiltIn, WorkerAlarms.PartitionsUnserved, WorkerAlarms.JobOverdue, WorkerAlarms.JobFailing];
}
