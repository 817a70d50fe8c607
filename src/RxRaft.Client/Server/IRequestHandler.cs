using RxRaft.Client.Wire;

namespace RxRaft.Client;

/// <summary>Creates a reply when the connection can send it. So a client that reads nothing occupies no memory with replies.</summary>
internal delegate Reply DeferredReply();

/// <summary>The operations of a node that the connections of remote clients use. Thread-safe.</summary>
internal interface IRequestHandler
{
    /// <summary>Completes when the node has stopped or halted.</summary>
    Task Completion { get; }

    /// <summary>Completes at the next change of the leader, the term, the members or the readiness.</summary>
    Task NextStatus { get; }

    /// <summary>Completes when the next entry is applied.</summary>
    Task NextState { get; }

    Reply GetStatus();

    /// <summary>Makes one attempt to execute a request. The reply to a query uses the latest state each time it is created.</summary>
    Task<DeferredReply> ExecuteAsync(Request request, ClientVersion client, CancellationToken cancellationToken);

    /// <summary>Begins a subscription to the feed.</summary>
    /// <exception cref="RaftRequestException">The client or its filter is rejected.</exception>
    IFeedSender Subscribe(Subscription request, ClientVersion client, FeedOutput output);
}
