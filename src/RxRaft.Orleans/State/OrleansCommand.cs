using System.Text.Json.Serialization;
using Google.Protobuf;

namespace RxRaft.Orleans;

/// <summary>A change of the <see cref="OrleansState"/>. It fails without any effect if one of its ETags is not the current one.</summary>
[JsonDerivedType(typeof(WriteSilo), "writeSilo")]
[JsonDerivedType(typeof(ReportAlive), "reportAlive")]
[JsonDerivedType(typeof(RemoveDeadSilos), "removeDeadSilos")]
[JsonDerivedType(typeof(RemoveAllSilos), "removeAllSilos")]
[JsonDerivedType(typeof(WriteReminder), "writeReminder")]
[JsonDerivedType(typeof(RemoveReminder), "removeReminder")]
[JsonDerivedType(typeof(RemoveAllReminders), "removeAllReminders")]
[JsonDerivedType(typeof(WriteGrain), "writeGrain")]
internal abstract record OrleansCommand
{
    /// <summary>Changes a row and the version of its table together.</summary>
    /// <param name="RowETag">Null to insert the row.</param>
    public sealed record WriteSilo(string ClusterId, SiloRow Row, string? RowETag, int Version, string TableETag) : OrleansCommand;

    /// <summary>Records a heartbeat. It changes no ETag, so it never makes another write fail.</summary>
    public sealed record ReportAlive(string ClusterId, string Address, long Time) : OrleansCommand;

    public sealed record RemoveDeadSilos(string ClusterId, long Before) : OrleansCommand;

    public sealed record RemoveAllSilos(string ClusterId) : OrleansCommand;

    public sealed record WriteReminder(RowKey Key, long StartAt, TimeSpan Period) : OrleansCommand;

    public sealed record RemoveReminder(RowKey Key, string ETag) : OrleansCommand;

    public sealed record RemoveAllReminders(string ServiceId) : OrleansCommand;

    /// <param name="Data">Null to remove the state.</param>
    /// <param name="ETag">Null if the grain expects that it has no state.</param>
    public sealed record WriteGrain(RowKey Key, ByteString? Data, string? ETag) : OrleansCommand;
}
