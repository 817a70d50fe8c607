using System.Collections.Generic;

namespace RxRaft.Verification.ModelChecking;

/// <summary>The running nodes with which a search begins.</summary>
/// <param name="Nodes">The nodes, in the order of <see cref="CheckOptions.Nodes"/>.</param>
/// <param name="Violation">What went wrong while they started, if anything.</param>
/// <remarks>
/// A founded cluster comes from a real founding without faults. Then all nodes restart, so that no trace remains of which node was the
/// founder, and the nodes are symmetric.
/// </remarks>
internal sealed record InitialCluster(Seq<StepRunner> Nodes, Option<PropertyViolation> Violation)
{
    private const int MaxMessages = 1000;

    public static InitialCluster Create(CheckOptions options)
    {
        if (options.StartsBlank) return Boot(options, options.Nodes.Map(node => (node, NodeDisks.Blank)));

        var faultless = options with { Step = Raft.Step };
        var founded = Boot(faultless, options.Nodes.Map(node => (node, NodeDisks.Blank))).DeliverAllMessages();
        if (founded.Violation.IsSome) return founded;

        var members = founded.Nodes.Filter(node => options.Configuration.MemberSet.Contains(node.State.Self));
        if (members.Find(node => node.State.HasNeverJoined).Case is StepRunner outsider)
            return founded with { Violation = new PropertyViolation("Liveness", $"without any fault, {outsider.State.Self} stays blank") };

        var first = members.Head.State.Configuration;
        var disks = founded.Nodes.Map(node => (node.State.Self, founded.GetDisks(node, first, options.InitialPersistentStates)));
        return Boot(faultless, disks).DeliverAllMessages();
    }

    /// <summary>Returns what a node says about itself at the beginning of the search.</summary>
    public NodeInfo GetInfo(NodeId node) => GetNode(node).State.Identity.Info;

    private static InitialCluster Boot(CheckOptions options, Seq<(NodeId Node, NodeDisks Disks)> nodes)
    {
        var started = nodes.Map(each => StepRunner.Boot(each.Node, each.Disks, options)).Strict();
        return new(started, FindViolation(started));
    }

    private static Option<PropertyViolation> FindViolation(Seq<StepRunner> nodes) => nodes.Choose(node => node.Violation).HeadOrNone();

    private StepRunner GetNode(NodeId id) => Nodes.Filter(node => node.State.Self == id).Head;

    private InitialCluster DeliverAllMessages()
    {
        var messages = new Queue<InflightMessage>(Nodes.Bind(node => toSeq(node.SentMessages)));
        for (var count = 0; count < MaxMessages && FindViolation(Nodes).IsNone && messages.TryDequeue(out var message); count++)
        {
            var receiver = GetNode(message.To);
            receiver.SentMessages.Clear();
            receiver.ProcessInput(new Input.Receive(message.From, message.Body) { At = receiver.State.Now });
            receiver.SentMessages.ForEach(messages.Enqueue);
        }

        return this with { Violation = FindViolation(Nodes) };
    }

    /// <summary>Returns the disk that the founding has left, with the term, the vote and the log from the options.</summary>
    private NodeDisks GetDisks(StepRunner node, ClusterConfiguration first, Map<Ascending<NodeId>, NodeId, PersistentState> wantedStates)
    {
        if (wantedStates.Find(node.State.Self).Case is not PersistentState wanted) return node.Disks;

        var stored = node.State.Identity.Stored;
        var metadata = stored with { Info = stored.Info with { Cluster = first.Metadata.Identity } };
        return node.Disks with { Current = wanted with { Log = AddMetadata(wanted.Log, first), Metadata = metadata } };
    }

    private RaftLog AddMetadata(RaftLog log, ClusterConfiguration first)
    {
        var configuration = log.Snapshot.Configuration.IsEmpty ? first : AddMetadata(log.Snapshot.Configuration, first);
        var entries = toSeq(log.EntriesAfter(log.Base.Index)).Map(entry => entry.Payload is Payload.Configure(var members)
            ? entry with { Payload = new Payload.Configure(AddMetadata(members, first)) }
            : entry);
        return RaftLog.FromSnapshot(log.Snapshot with { Configuration = configuration }, log.Base).Append(entries.Strict());
    }

    private ClusterConfiguration AddMetadata(ClusterConfiguration members, ClusterConfiguration first)
    {
        var disks = NodeMap.From(toSeq(members.MemberSet.Filter(members.IsVoter)).Map(voter => (voter, GetInfo(voter).Disk)));
        return members with { Metadata = first.Metadata with { Disks = disks, Removed = first.MemberSet.Except(members.MemberSet) } };
    }
}
