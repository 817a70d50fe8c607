using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Carries single attempts of a client to the cluster: through the node in this process, or over the network.</summary>
/// <remarks>Thread-safe. It never retries: <see cref="CommandProposer{TState}"/> does.</remarks>
internal interface ICommandChannel<TState>
{
    /// <summary>Limits the time of the attempts, and backs off between them.</summary>
    IRequestChannel Requests { get; }

    /// <summary>The number of commands that a stream may have in flight.</summary>
    int WindowSize { get; }

    /// <summary>A monotonic clock that is cheap enough to be read for each command. It may be seconds behind.</summary>
    MonotonicTime CoarseTime { get; }

    /// <summary>Whether its commands depend on the leases of their callers. Those of RxRaft's own machinery do not.</summary>
    bool UsesFences { get; }

    /// <summary>Whether it lets the commands of an <see cref="EssentialScope"/> pass a shortage. Only a node can.</summary>
    bool AdmitsEssentialCallers { get; }

    /// <summary>Serializes a command.</summary>
    /// <param name="command">The caller's command.</param>
    /// <param name="idempotencyKey">Null if the caller gave none.</param>
    /// <param name="isCallerEssential">Whether the caller is in an <see cref="EssentialScope"/>.</param>
    PreparedCommand Prepare(ICommand<TState> command, CommandKey? idempotencyKey, bool isCallerEssential);

    /// <summary>Makes one attempt to open a session.</summary>
    /// <param name="isOrdered">See <see cref="Payload.OpenSession.IsOrdered"/>.</param>
    /// <param name="deadline">The attempt ends then, with an unknown outcome.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<RequestOutcome<ClientSession>> OpenSession(bool isOrdered, Deadline deadline, CancellationToken cancellationToken);

    /// <summary>Makes one attempt to claim a stream.</summary>
    /// <param name="claim">The claim.</param>
    /// <param name="clusterIdentity">The <see cref="ClientSession.ClusterIdentity"/> of its session.</param>
    /// <param name="deadline">The attempt ends then, with an unknown outcome.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    Task<RequestOutcome<StreamProgress>> ClaimStream(
        Payload.ClaimStream claim, ulong clusterIdentity, Deadline deadline, CancellationToken cancellationToken);

    /// <summary>Makes one attempt of a command. It ends at the command's deadline, with an unknown outcome.</summary>
    /// <remarks>
    /// Unless this throws, the command gets one call of <c>OnOutcome</c> or <c>OnFailure</c>: now, or on any thread. A command without a
    /// session is not proposed. It must have a key, whose earlier result it gets in a shortage.
    /// </remarks>
    void Send(ClientCommand command);
}
