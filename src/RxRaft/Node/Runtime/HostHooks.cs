using System.Threading.Tasks;

namespace RxRaft;

/// <summary>What a host adds to a node that it starts.</summary>
/// <param name="Telemetry">Observes the node from its first step on, for metrics, traces and logs.</param>
/// <param name="Stop">
/// Stops the node, together with the transport and storage that the host opened for it. <see cref="RaftNode.DisposeAsync"/> calls this.
/// </param>
internal sealed record HostHooks(INodeTelemetry Telemetry, Func<Task> Stop)
{
    /// <summary>Logs the name of a stream and the exception of its observer. If it is null, they go to standard error.</summary>
    public Action<string, Exception>? LogObserverFailure { get; init; }

    /// <summary>See <see cref="LeaderWorkServices.CreateLog"/>. If it is null, only failures are logged, to standard error.</summary>
    public Func<string, ExecutionLog>? CreateExecutionLog { get; init; }

    /// <summary>Logs that a check cannot run in this program. If it is null, that goes to standard error.</summary>
    public Action<string>? LogMissingCheck { get; init; }

    /// <summary>Logs a wrong <c>ChangedBy</c>, with its exception if it has thrown. If it is null, that goes to standard error.</summary>
    public Action<string, Exception?>? LogWrongKeys { get; init; }

    /// <summary>Logs that a filter of the change feed has missed a command. If it is null, that goes to standard error.</summary>
    public Action<string>? LogWrongFilter { get; init; }

    /// <summary>Logs the <see cref="CrashGuard.Report"/>, before the node applies anything.</summary>
    public Action<string>? LogUnappliedCommand { get; init; }

    public WorkTracker Work { get; init; } = WorkTracker.None;

    /// <summary>The outboxes for which the application has handlers; null if none needs one.</summary>
    public HandledOutbox[]? Outboxes { get; init; } = [];
}
