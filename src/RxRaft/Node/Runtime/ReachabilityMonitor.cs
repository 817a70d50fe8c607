using System.Reactive.Concurrency;
using System.Reactive.Linq;
using SampleCounts = LanguageExt.Map<RxRaft.Protocol.Ascending<RxRaft.NodeId>, RxRaft.NodeId, int>;

namespace RxRaft;

/// <summary>Reports the members that a node's transport cannot reach or understand, and raises an alarm when that lasts.</summary>
/// <remarks>Durations are numbers of samples, so a pause of this process does not count against other nodes.</remarks>
/// <param name="getState">Returns the node's latest state.</param>
internal sealed class ReachabilityMonitor(ITransport transport, Func<NodeState> getState)
{
    /// <summary>Two seconds: longer than it takes to replace a connection.</summary>
    private const int ReportSamples = 5;

    /// <summary>Six seconds: longer than a transport reports a single message that it has not understood.</summary>
    private const int IncompatibleSamples = 13;

    /// <summary>A minute: longer than a normal restart of another node.</summary>
    private const int AlarmSamples = 120;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(500);

    private SampleCounts failedSamples = [];
    private SampleCounts incompatibleSamples = [];
    private NodeIds reported = [];
    private string? alarm;

    /// <summary>Emits an input for each change. Subscribe only once.</summary>
    public IObservable<Input> Run(IScheduler scheduler) => Observable.Create<Input>(observer =>
        new RepeatingTimer(scheduler, SampleInterval, () =>
        {
            try
            {
                TakeSample(observer);
                return SampleInterval;
            }
            catch (Exception failure)
            {
                observer.OnError(failure);      // a transport that throws halts its node, and not the whole process
                return null;
            }
        }));

    private void TakeSample(IObserver<Input> observer)
    {
        var state = getState();
        var (failed, incompatible) = (Seq<NodeId>(), Seq<NodeId>());
        foreach (var member in state.Configuration.MemberSet)
            if (member != state.Self && !(transport.IsKnownNode(member) && transport.IsReachable(member))) failed = failed.Add(member);
        foreach (var peer in GetPeers(state))
            if (transport.FindIncompatibility(peer) is not null) incompatible = incompatible.Add(peer);
        if (failed.IsEmpty && failedSamples.IsEmpty && incompatible.IsEmpty && incompatibleSamples.IsEmpty) return;

        failedSamples = Count(failedSamples, failed);
        incompatibleSamples = Count(incompatibleSamples, incompatible);

        var unreachable = NodeSet.From(FindFailedFor(failedSamples, ReportSamples));
        if (!unreachable.Equals(reported)) observer.OnNext(new Input.ReachabilityChanged(unreachable));
        reported = unreachable;

        var message = FindProblems(state.Self) is { IsEmpty: false } problems ? string.Join(". ", problems) : null;
        if (message != alarm) observer.OnNext(new Input.AlarmChanged(AlarmKind.MemberUnreachable, Optional(message)));
        alarm = message;
    }

    /// <summary>Returns the members. A node that has not received them yet knows only its listed nodes, or its leader.</summary>
    private static NodeIds GetPeers(NodeState state) =>
        !state.Configuration.IsEmpty ? state.Configuration.MemberSet
        : state.LeaderId.Case is NodeId leader ? NodeSet.Of(leader)
        : state.Identity.Discovery.ListedMembers.MemberSet;

    private static SampleCounts Count(SampleCounts earlier, Seq<NodeId> failed) =>
        NodeMap.From(failed.Map(node => (node, Math.Min(AlarmSamples, earlier.Find(node).IfNone(0) + 1))));

    private static Seq<NodeId> FindFailedFor(SampleCounts counts, int samples) =>
        toSeq(counts.Filter(count => count >= samples).Keys).Strict();

    private Seq<string> FindProblems(NodeId self)
    {
        var incompatible = FindFailedFor(incompatibleSamples, IncompatibleSamples);
        var lost = FindFailedFor(failedSamples, AlarmSamples).Filter(member => !incompatible.Contains(member)).Strict();
        var causes = incompatible.Map(peer => transport.FindIncompatibility(peer) ?? "").Strict();
        return causes.Add(DescribeLost(self, lost)).Filter(text => text != "").Strict();
    }

    private string DescribeLost(NodeId self, Seq<NodeId> members) => string.Join(". ", Seq(
        members.Filter(transport.IsKnownNode) is { IsEmpty: false } known
            ? $"{self} cannot reach {TextFormat.Nodes(known)}: start each such member, check its address and the network, or run "
                + "'rxraft remove' if it is permanently lost"
            : "",
        members.Filter(member => !transport.IsKnownNode(member)) is { IsEmpty: false } unknown
            ? $"{self} has no usable address for {TextFormat.Nodes(unknown)}: add the address to Peers, or pass it to 'rxraft add'"
            : "").Filter(text => text != ""));
}
