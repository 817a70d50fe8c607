using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Finds the state machine that a request of a remote client is for. Thread-safe, once it is started.</summary>
internal sealed class ServedStateMachines(
    RaftNode node, ClientAdmission clients, Func<IReadOnlyDictionary<NodeId, string>> getAddresses) : IPartVisitor<IRequestHandler>
{
    private readonly Dictionary<string, IRequestHandler> handlers = [];

    public IRequestHandler Add<TState, TCommand, TResult>(RaftNode<TState, TCommand, TResult> view) =>
        handlers[view.Part] = new RequestHandler<TState, TCommand, TResult>(view, clients.Options, getAddresses, this);

    /// <summary>Adds the parts of the node, and accepts clients. There must be at least one state machine.</summary>
    public void Start()
    {
        foreach (var part in node.Runtime.Options.Parts) part.Accept(this);
        RequireKnownPartsInPermissions();

        // Any handler can do what concerns the whole node.
        var first = handlers.Values.First();
        clients.FindRejection = (part, client) => handlers.GetValueOrDefault(part)?.FindRejection(client);
        clients.Handler = (connection, client, access) => ClientConnection.Serve(connection, client, access, first, clients.Options);
    }

    public Either<RequestOutcome.Rejected, IRequestHandler> Get(string part) =>
        handlers.TryGetValue(part, out var handler) ? Right(handler) : RejectMissing(part);

    private void RequireKnownPartsInPermissions()
    {
        var served = handlers.Keys.Select(ClientPermissions.GetName).ToList();
        foreach (var (client, permissions) in clients.Options.Clients)
            if (permissions.Read.Concat(permissions.Write).Except(served).FirstOrDefault() is { } unknown)
                throw new ArgumentException($"Clients:{client} names the part '{unknown}': {node.Id} serves {string.Join(", ", served)}");
    }

    private RequestOutcome.Rejected RejectMissing(string part) => part == PartLevel.Main
        ? new RequestOutcome.Rejected(
            RejectionCause.InvalidRequest, $"{node.Id} serves only its parts: call ServeClients there, after AddRaft with a state machine")
        : new RequestOutcome.Rejected(
            RejectionCause.PartNotActive, $"{node.Id} has no part '{Handshake.SanitizeForLog(part)}': add it to every node");

    public IRequestHandler Visit<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part) => Add(node.GetPart(part));
}
