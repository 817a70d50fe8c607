using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>What a hosted node gets from its machine: a disk, a network, threads and a clock. A simulation replaces it.</summary>
internal interface INodeEnvironment
{
    /// <summary>The clock for the host's own timeouts.</summary>
    /// <remarks>It is not the application's <see cref="TimeProvider"/>: a fake one would keep a real node from stopping.</remarks>
    TimeProvider Time { get; }

    /// <summary>Runs log providers, which may block, outside the node. A simulation runs them at once.</summary>
    void RunLogging(Action write);

    /// <summary>Opens the storage, the journal and the transport. If anything fails, everything that was opened is closed again.</summary>
    NodeResources Open(RaftOptions options, ResolvedRaftOptions resolved, NodeEventLogger eventLogger);

    /// <summary>Starts a node on the threads of this environment.</summary>
    RaftNode StartNode(NodeStarter start, RaftNodeOptions options);
}

/// <summary>What a host has opened for its node.</summary>
/// <param name="Journal">Records the inputs of the node; null if recording is off.</param>
/// <param name="CloseAsync">Closes the journal, the transport and the storage. May block.</param>
internal sealed record NodeResources(
    IStorage Storage, ITransport Transport, IPeerRequests Peers, ClientAdmission Clients, Journal? Journal, Func<Task> CloseAsync);
