using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>A request from one node to another. Its JSON, with names in camel case, is the body of raft.proto's OperatorMessage.</summary>
/// <param name="Operation">One of the constants of this type.</param>
/// <param name="Node">The node to add, to remove, or to make the leader. Null lets the leader choose the target of a transfer.</param>
/// <param name="Address">The address of a node to add.</param>
/// <param name="Term">A change is executed only by the leader of this term.</param>
/// <param name="WithHistory">Whether the reply with the status shall also contain the node's history.</param>
internal sealed record OperatorRequest(
    string Operation, ulong? Node = null, string? Address = null, ulong Term = 0, bool WithHistory = false)
{
    public const string Status = "status", Add = "add", AddLearner = "add-learner", Remove = "remove", Transfer = "transfer";
    public const string StartOutbox = "start-outbox", ConfirmRestore = "confirm-restore", FinishUpgrade = "finish-upgrade";
    public const string Admit = "admit", Erase = "erase";

    /// <summary>For how long all commands are admitted.</summary>
    public TimeSpan? Duration { get; init; }

    /// <inheritdoc cref="OperatorChannel.RequestAsync"/>
    public async Task<OperatorReply?> SendAsync(IPeerRequests peers, NodeId to, CancellationToken cancellationToken)
    {
        var request = JsonSerializer.SerializeToUtf8Bytes(this, OperatorJson.Default.OperatorRequest);
        return await peers.RequestAsync(to, request, cancellationToken).ConfigureAwait(false) is { } reply
            ? JsonSerializer.Deserialize(reply, OperatorJson.Default.OperatorReply)
            : null;
    }

    /// <summary>For example "add S4 at db-4:7000".</summary>
    public override string ToString() =>
        Operation + (Node is { } id ? $" {new NodeId(id)}" : "") + (Address is null ? "" : $" at {Address}")
        + (Duration is null ? "" : $" for {Duration}");
}

/// <summary>The reply to an <see cref="OperatorRequest"/>.</summary>
/// <param name="Failure">Null after a success.</param>
/// <param name="Message">Explains the failure.</param>
/// <param name="Status">The sender's own view, in the reply to a request for it.</param>
/// <param name="History">The sender's history, if it was requested.</param>
/// <param name="Cause">The cause, if the leader has rejected the request.</param>
internal sealed record OperatorReply(
    RequestFailure? Failure = null, string? Message = null, ClusterStatus? Status = null, HistoryReport? History = null,
    RejectionCause? Cause = null)
{
    /// <summary>Comes with the status, if the sender has a leader.</summary>
    public AvailabilityReport? Availability { get; init; }

    /// <summary>The entry of the erasure that was requested.</summary>
    public ulong? ErasureIndex { get; init; }

    public static OperatorReply From(RequestOutcome outcome) => outcome.FindFailure() switch
    {
        null => new(),
        _ when outcome is RequestOutcome.NotLeader => new(RequestFailure.Unavailable, "The leader has changed: try again"),
        var failure => new(failure.Failure, failure.Message, Cause: failure.Rejection?.Cause),
    };

    public static OperatorReply CreateUnknown(string cause) =>
        new(RequestFailure.Unknown, $"{cause}, so the outcome is unknown: look at the status before you try again");

    public void ThrowIfFailed()
    {
        if (Cause is { } cause) throw new RaftRequestException(cause, Message ?? $"{cause}");
        if (Failure is { } failure) throw new RaftRequestException(failure, Message ?? $"{failure}");
    }
}
