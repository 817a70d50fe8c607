using System.Collections.Generic;
using System.Reactive.Linq;

namespace RxRaft.Transport;

/// <summary>Sends the messages of one node to the other nodes, and delivers the messages that they send to it.</summary>
/// <remarks>
/// <para>Messages may be lost, delayed, duplicated and reordered, but never forged.</para>
/// <para>Threading: the node calls <see cref="Send"/> and <see cref="Flush"/> one at a time and in order, but not always
/// from the same thread. <see cref="IsKnownNode"/> may be called from any thread at any time. The node does nothing else
/// during these calls, so they must not block: neither on the network nor on a lock that is held for long. A message that
/// cannot be sent at once is dropped, or queued within a limit.</para>
/// <para>No method throws because another node is unreachable: for the node, that is a lost message.</para>
/// </remarks>
public interface ITransport
{
    /// <summary>The id of the node that uses this transport. Constant.</summary>
    [Experimental("RXRAFT001")]
    NodeId NodeId { get; }

    /// <summary>
    /// The messages for this node, in batches. Batches may arrive on any thread, also on several threads at the same time;
    /// the node processes them one after another. Messages of one batch are in their order of arrival, and the replies to
    /// them are sent together.
    /// </summary>
    /// <remarks>
    /// The node subscribes once, for as long as it runs; earlier messages need not be kept. The observer takes as long as
    /// the node needs to process a batch, and may call <see cref="Send"/> and <see cref="Flush"/> on the same thread: do
    /// not hold a lock that these methods take. Do not report connection errors here: an error halts the node.
    /// </remarks>
    [Experimental("RXRAFT001")]
    IObservable<Seq<Input.Receive>> Received { get; }

    /// <summary>
    /// Nodes whose process has probably ended: an established connection to the node ended, and its address did not accept a new one.
    /// Followers then replace a leader without waiting for their election timeout. By default it never emits.
    /// </summary>
    /// <remarks>
    /// Only a hint: a wrong or missing one does not affect safety. Emit it after the last message from that node, because a later
    /// message voids it, and never for a node that was not connected before. Threads and errors: as for <see cref="Received"/>.
    /// </remarks>
    [Experimental("RXRAFT001")]
    IObservable<NodeId> RefusedConnections => Observable.Never<NodeId>();

    /// <summary>Peers to or from which a long message is making progress, so that heartbeats wait. By default it never emits.</summary>
    /// <remarks>
    /// Only a hint, which delays elections: a wrong one does not affect safety. Emit it at both nodes, several times in an election
    /// timeout, and only while the receiver gets bytes. Threads and errors: as for <see cref="Received"/>.
    /// </remarks>
    [Experimental("RXRAFT001")]
    IObservable<NodeId> BusyLinks => Observable.Never<NodeId>();

    /// <summary>The peers that reject connections because they belong to another cluster. By default it emits nothing.</summary>
    /// <remarks>Emits at each attempt, on any thread. The node has the alarm <see cref="AlarmKind.IdentityRejected"/> for 5 s.</remarks>
    [Experimental("RXRAFT001")]
    IObservable<NodeId> ForeignPeers => Observable.Never<NodeId>();

    /// <summary>Problems that need an operator. They become alarms of the node. By default it emits nothing.</summary>
    /// <remarks>Emits all active alarms, one of each kind: on subscription and after each change, on any thread, one at a time.</remarks>
    [Experimental("RXRAFT001")]
    IObservable<IReadOnlyList<Alarm>> Alarms => Observable.Never<IReadOnlyList<Alarm>>();

    /// <summary>
    /// The maximum size of a message in bytes, in the format of raft.proto and including the frame header. Longer
    /// messages are lost. Default: no limit.
    /// </summary>
    /// <remarks>
    /// Constant. A node does not start if its <see cref="Limits"/> allow longer messages, because it would repeat forever a
    /// message that can never be sent. A transport with another format returns the size up to which it can send every
    /// message, whatever the message contains.
    /// </remarks>
    [Experimental("RXRAFT001")]
    long MaxMessageBytes => long.MaxValue;

    /// <summary>Whether the transport can send to a node. Does not say whether that node is running.</summary>
    [Experimental("RXRAFT001")]
    bool IsKnownNode(NodeId node);

    /// <summary>Whether the transport has a working connection to a known node. By default true. Called from any thread.</summary>
    /// <remarks>
    /// Only for monitoring: followers send each other nothing, so nothing else shows that they could not elect a leader. See
    /// <see cref="AlarmKind.MemberUnreachable"/>.
    /// </remarks>
    [Experimental("RXRAFT001")]
    bool IsReachable(NodeId node) => true;

    /// <summary>Says why this node and another one do not understand each other; by default null. Called from any thread.</summary>
    /// <remarks>
    /// Return the cause and the remedy for 5 s after each such message or handshake. If that lasts longer, the node raises
    /// <see cref="AlarmKind.MemberUnreachable"/> with this text.
    /// </remarks>
    [Experimental("RXRAFT001")]
    string? FindIncompatibility(NodeId node) => null;

    /// <summary>Sends a message, or buffers it until <see cref="Flush"/>. Returns at once.</summary>
    /// <param name="to">The receiver. Messages to nodes that the transport has never known are lost.</param>
    /// <param name="message">The message. Immutable.</param>
    [Experimental("RXRAFT001")]
    void Send(NodeId to, RaftMessage message);

    /// <summary>
    /// Sends the buffered messages. The node calls this when it has nothing more to send for now. Returns at once. Does
    /// nothing by default.
    /// </summary>
    [Experimental("RXRAFT001")]
    void Flush() { }

    /// <summary>
    /// Sets the identity of the node's cluster, so that the transport can reject connections of other clusters. Does nothing by
    /// default: the node also checks each message.
    /// </summary>
    /// <param name="identity"><see cref="ClusterIdentity.None"/> while the node has no log.</param>
    /// <remarks>Called when the node starts and when the identity changes, one call at a time. Must not block.</remarks>
    [Experimental("RXRAFT001")]
    void SetClusterIdentity(ClusterIdentity identity) { }

    /// <summary>Where other nodes can reach this one. The leader records it in the log. Constant; by default unknown.</summary>
    [Experimental("RXRAFT001")]
    Option<string> Address => None;

    /// <summary>Checks an address that an operator has given, and returns it in the form of <see cref="Address"/>. Any thread.</summary>
    /// <exception cref="FormatException">
    /// The transport cannot use the address; the message says why. By default it always throws.
    /// </exception>
    [Experimental("RXRAFT001")]
    string NormalizeAddress(string address) => throw new FormatException("this transport has no addresses, so omit it");

    /// <summary>Tells the transport where the members are. Does nothing by default.</summary>
    /// <param name="members">The members of the node's latest configuration, which may include the node itself.</param>
    /// <param name="removed">Former members. They need only answers, and may become members again.</param>
    /// <remarks>Called before the node sends to a new member, also at its start; one call at a time. Must not block.</remarks>
    [Experimental("RXRAFT001")]
    void SetMembers(Map<Ascending<NodeId>, NodeId, MemberRoute> members, NodeIds removed) { }
}
