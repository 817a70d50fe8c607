using Google.Protobuf;

namespace RxRaft.Orleans;

/// <summary>A change of the <see cref="OrleansState"/>. It fails without any effect if one of its ETags is not the current one.</summary>
internal closed record OrleansCommand : ICommand<OrleansState, Answer<bool>>
{
    public (OrleansState State, Answer<bool> Result) Apply(OrleansState state, ApplyContext context) =>
        OrleansStateMachine.ApplyCommand(state, this);

    /// <summary>Changes a row and the version of its table together.</summary>
    /// <param name="RowETag">Null to insert the row.</param>
    [RaftCommand("write-silo")]
    public sealed record WriteSilo(string ClusterId, SiloRow Row, string? RowETag, int Version, string TableETag) : OrleansCommand;

    /// <summary>Records a heartbeat. It changes no ETag, so it never makes another write fail.</summary>
    [RaftCommand("report-alive")]
    public sealed record ReportAlive(string ClusterId, string Address, long Time) : OrleansCommand;

    [RaftCommand("remove-dead-silos")]
    public sealed record RemoveDeadSilos(string ClusterId, long Before) : OrleansCommand;

    [RaftCommand("remove-all-silos")]
    public sealed record RemoveAllSilos(string ClusterId) : OrleansCommand;

    [RaftCommand("write-reminder")]
    public sealed record WriteReminder(RowKey Key, long StartAt, TimeSpan Period) : OrleansCommand;

    [RaftCommand("remove-reminder")]
    public sealed record RemoveReminder(RowKey Key, string ETag) : OrleansCommand;

    [RaftCommand("remove-all-reminders")]
    public sealed record RemoveAllReminders(string ServiceId) : OrleansCommand;

    /// <param name="Data">Null to remove the state.</param>
    /// <param name="ETag">Null if the grain expects that it has no state.</param>
    [RaftCommand("write-grain")]
    public sealed record WriteGrain(RowKey Key, ByteString? Data, string? ETag) : OrleansCommand;
}
