using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Finds the state machine that a request of a remote client is for. Thread-safe, once it is started.</summary>
internal sealed class ServedStateMachines(
    RaftNode node, ClientAdmission clients, Func<IReadOnlyDictionary<NodeId, string>> getAddresses) : IStateMachineVisitor<IRequestHandler>
{
    private readonly Dictionary<string, IRequestHandler> handlers = [];

    /// <summary>Accepts clients for some or all state machines of the node.</summary>
    /// <exception cref="ArgumentException">There is none, or the permissions of a client name another.</exception>
    public void Start(IEnumerable<RaftStateMachine> served)
    {
        foreach (var machine in served) handlers.Add(machine.ProtocolName, machine.Accept(this));
        if (handlers.Count == 0) throw new ArgumentException($"{node.Id} has no state machine that it could serve to clients: add one");

        RequireKnownNamesInPermissions();

        // Any handler can do what concerns the whole node.
        var first = handlers.Values.First();
        clients.FindRejection = (machineName, client) => handlers.GetValueOrDefault(machineName)?.FindRejection(client);
        clients.Handler = (connection, client, access) => ClientConnection.Serve(connection, client, access, first, clients.Options);
    }

    public Either<RequestOutcome.Rejected, IRequestHandler> Get(string machineName) =>
        handlers.TryGetValue(machineName, out var handler) ? Right(handler) : RejectMissing(machineName);

    private void RequireKnownNamesInPermissions()
    {
        var served = handlers.Keys.Select(ClientPermissions.GetName).ToList();
        foreach (var (client, permissions) in clients.Options.Clients)
            if (permissions.Read.Concat(permissions.Write).Except(served).FirstOrDefault() is { } unknown)
                throw new ArgumentException(
                    $"Clients:{client} names the state machine '{unknown}': {node.Id} serves {string.Join(", ", served)}");
    }

    private RequestOutcome.Rejected RejectMissing(string machineName)
    {
        var name = Handshake.SanitizeForLog(ClientPermissions.GetName(machineName));
        return node.Machines.Find(machineName) is not null
            ? new(RejectionCause.InvalidRequest, $"{node.Id} does not serve the state machine '{name}': call ServeClients at every node")
            : new(RejectionCause.StateMachineNotActive, $"{node.Id} has no state machine '{name}': add it to every node");
    }

    public IRequestHandler Visit<TState>(RaftStateMachine<TState> stateMachine)
    {
        var own = node.Machines.Get<TState>();
        own.Queries.OfferListed();
        return new RequestHandler<TState>(own, clients.Options, getAddresses, this);
    }
}
