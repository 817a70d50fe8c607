using System.Threading;
using System.Threading.Tasks;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>The operations of a node that the connections of remote clients use. Thread-safe.</summary>
/// <remarks>
/// Replies are functions, which run when the connection can send them. So a client that reads nothing occupies no memory with replies.
/// </remarks>
internal interface IRequestHandler
{
    /// <summary>Emits after each change of the leader, the term, the members, the levels or the readiness. Ends with the node.</summary>
    IObservable<Unit> StatusChanges { get; }

    /// <summary>Limits the <see cref="WaitingRequests"/> of this state machine only, so that its overload costs no other a lease.</summary>
    SharedLimit RequestLimit { get; }

    /// <summary>Returns the handler of a state machine, also of <see cref="StateMachineLevel.Main"/>, at the same node.</summary>
    Either<RequestOutcome.Rejected, IRequestHandler> GetHandler(string name);

    Reply GetStatus();

    /// <inheritdoc cref="ClientAdmission.FindRejection"/>
    RequestOutcome.Rejected? FindRejection(ClientVersion client);

    /// <summary>Makes one attempt of a request, except a command, a linearizable read, an observation or a subscription.</summary>
    Task<Func<Reply>> ExecuteAsync(Request request, RequestScope scope, CancellationToken cancellationToken);

    /// <summary>Queues one attempt of a command. Call <see cref="ProcessCommands"/> after the last one that has arrived.</summary>
    /// <returns>Completes when the attempt is queued or answered, which is nearly always at once.</returns>
    Task EnqueueAsync(Command command, RequestScope scope, ReplyTarget target, CancellationToken cancellationToken);

    /// <summary>Lets the node process the queued commands.</summary>
    void ProcessCommands();

    /// <summary>Runs work after the state machine has answered the commands that it is applying.</summary>
    void QueueContinuation(IThreadPoolWorkItem work);

    /// <summary>Makes one attempt for several reads that have already arrived, and returns the function that answers each.</summary>
    Task<Func<Query, Reply>> ReadAsync(int count, ClientVersion client, CancellationToken cancellationToken);

    /// <summary>Begins an observation of a query.</summary>
    Either<RequestOutcome.Rejected, IDisposable> Observe(Query query, ClientVersion client, ValueOutput output);

    /// <summary>Begins a subscription to the change feed.</summary>
    Either<RequestOutcome.Rejected, IFeedSender> Subscribe(Subscription request, ClientVersion client, FeedOutput output);
}

/// <summary>The state machine that a request is for, the client's version of it, and the client's name and permissions.</summary>
internal readonly record struct RequestScope(IRequestHandler Handler, ClientVersion Client, ClientAccess Access);
