namespace RxRaft.Client;

/// <summary>Finds the state machine that a request of a remote client is for. Thread-safe, once its handlers are added.</summary>
internal sealed class ServedStateMachines(
    RaftNode node, TcpTransportOptions options, Func<IReadOnlyDictionary<NodeId, string>> getAddresses) : IPartVisitor<IRequestHandler>
{
    private readonly Dictionary<string, IRequestHandler> handlers = [];

    public void Add(string part, IRequestHandler handler) => handlers.Add(part, handler);

    /// <exception cref="RaftRequestException">The node does not serve that state machine.</exception>
    public IRequestHandler Get(string part) => handlers.GetValueOrDefault(part) ?? throw new RaftRequestException(part == PartLevel.Main
        ? new RequestOutcome.Rejected(
            RejectionCause.InvalidRequest, $"{node.Id} serves only its parts: call ServeClients there, after AddRaft with a state machine")
        : new RequestOutcome.Rejected(
            RejectionCause.PartNotActive, $"{node.Id} has no part '{Handshake.SanitizeForLog(part)}': add it to every node"));

    public IRequestHandler Visit<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part) =>
        new RequestHandler<TState, TCommand, TResult>(
            node.GetPart(part), options, getAddresses, part.Queries.ToDictionary(query => query.Name), this);
}
