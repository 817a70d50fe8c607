using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The connections from a process outside a cluster to its nodes. It is thread-safe: use one for the whole process.</summary>
/// <remarks>
/// §6. In a host, use <c>AddRaftClient</c> instead. The nodes must call <c>ServeClients</c>. client.proto specifies the protocol.
/// The client may be older or newer than the nodes: it skips the JSON members that it does not know. Any request may be rejected with
/// <see cref="RejectionCause.ClientTooOld"/> or <see cref="RejectionCause.UnsupportedFeatureLevel"/>. A query whose result it cannot read
/// has <see cref="RejectionCause.QueryFailed"/>.
/// </remarks>
public sealed class RaftClient : IAsyncDisposable, IStateMachineVisitor<object>
{
    private readonly RequestSender sender;
    private readonly RaftStateMachine[] stateMachines;
    private readonly Dictionary<Type, object> clients;

    /// <param name="options">Already validated.</param>
    /// <exception cref="ArgumentException">The list of state machines is invalid.</exception>
    internal RaftClient(RaftClientOptions options, IEnumerable<RaftStateMachine> stateMachines)
    {
        this.stateMachines = DefinitionCheck.ToCheckedList(stateMachines);
        sender = new(options, ClientVersion.Of([.. this.stateMachines.Select(machine => machine.Support)]));
        clients = this.stateMachines.ToDictionary(machine => machine.StateType, machine => machine.Accept(this));
    }

    /// <summary>The node to which requests go at the moment: the leader if it can be reached. Null without a connection.</summary>
    public NodeId? CurrentNode => sender.Route.Connection?.Node;

    /// <summary>The condition of each address, configured or learned: the current value and every change.</summary>
    /// <remarks>It follows the rules of the streams of an <see cref="IRaftNode"/>. After a disposal it is empty, and completes.</remarks>
    public IObservable<IReadOnlyList<ConnectionStatus>> Connections => sender.Pool.Observers.Connections;

    /// <summary>The problems with the client's own certificates, oldest first: the current value and every change.</summary>
    /// <remarks>
    /// They are <see cref="AlarmKind.CertificateExpiring"/> and <see cref="AlarmKind.CertificateRefused"/>, as in
    /// <see cref="IRaftNode.Alarms"/>. The certificates are checked every second, starting after one second. It completes after a disposal.
    /// </remarks>
    public IObservable<IReadOnlyList<Alarm>> Alarms => sender.Pool.Observers.Alarms;

    /// <summary>A shallow copy of the options with which the client was created.</summary>
    public RaftClientOptions Options => sender.Options.Copy();

    /// <summary>Sends the requests for the main state machine. The senders of the others share its connections.</summary>
    internal RequestSender Sender => sender;

    /// <summary>Creates a client, which connects in the background and keeps reconnecting. The cluster need not run yet.</summary>
    /// <param name="options">The cluster and its addresses.</param>
    /// <param name="stateMachines">
    /// The state machines that this process uses, in any version. The client needs only their names, serializers and feature levels.
    /// </param>
    /// <exception cref="ArgumentException">
    /// An option is wrong; the message names every such option and its value. Or two state machines have the same name or type of state.
    /// </exception>
    public static RaftClient Connect(RaftClientOptions options, params IEnumerable<RaftStateMachine> stateMachines)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new(
            options.Resolve().Match(valid => valid, problems => throw new ArgumentException(string.Join("; ", problems), nameof(options))),
            stateMachines);
    }

    /// <summary>Returns the connections that the client of a state machine uses; null for a node's client or a decorator.</summary>
    [Experimental("RXRAFT002")]
    public static RaftClient? Find<TState>(IRaftClient<TState> client) => RemoteStateChannel<TState>.Find(client)?.Owner;

    /// <summary>Returns the client of one state machine: always the same object, which ends with these connections.</summary>
    /// <typeparam name="TState">The state of one of the state machines that were passed to <see cref="Connect"/>.</typeparam>
    /// <exception cref="InvalidOperationException">None of them has this state.</exception>
    public IRaftClient<TState> GetClient<TState>() => (IRaftClient<TState>?)clients.GetValueOrDefault(typeof(TState))
        ?? throw RaftStateMachine.CreateMissing("The client", typeof(TState), stateMachines);

    /// <summary>Sets a function that checks the identity of the cluster before each answer for one state machine is used.</summary>
    /// <typeparam name="TState">The state of that state machine.</typeparam>
    /// <param name="check">
    /// An exception ends the request or observation, and reaches its caller. Called on any thread, also on several at once. It must not
    /// block. While a query is observed, it also gets the identity of a cluster that was re-created at most of the addresses.
    /// </param>
    /// <exception cref="InvalidOperationException">An answer was already used without a check, or there is no such state.</exception>
    /// <remarks>
    /// The client itself stays with its first cluster, and accepts a new identity only after a restore or a recovery. Use this method if
    /// the application must not continue even in these cases.
    /// </remarks>
    [Experimental("RXRAFT002")]
    public void CheckClusterIdentity<TState>(Action<ClusterIdentity> check) =>
        RemoteStateChannel<TState>.Find(GetClient<TState>())!.Sender.CheckClusterIdentity = check;

    /// <summary>Ends all requests and observations, and closes the connections.</summary>
    public ValueTask DisposeAsync() => sender.DisposeAsync();

    object IStateMachineVisitor<object>.Visit<TState>(RaftStateMachine<TState> stateMachine)
    {
        var (name, min, max) = (stateMachine.ProtocolName, stateMachine.MinFeatureLevel, stateMachine.MaxFeatureLevel);
        var own = name == StateMachineLevel.Main
            ? sender
            : sender.ForStateMachine(new() { Name = name, MinFeatureLevel = min, MaxFeatureLevel = max });
        return new StateMachineClient<TState>(new RemoteStateChannel<TState>(this, own, stateMachine));
    }
}
