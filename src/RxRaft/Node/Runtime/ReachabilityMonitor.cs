using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Reports the members that a node's transport cannot reach, and raises an alarm when that lasts.</summary>
/// <remarks>Durations are numbers of samples, so a pause of this process does not count against other nodes.</remarks>
/// <param name="getState">Returns the node's latest state.</param>
internal sealed class ReachabilityMonitor(ITransport transport, Func<NodeState> getState)
{
    /// <summary>Two seconds: longer than it takes to replace a connection.</summary>
    private const int ReportSamples = 5;

    /// <summary>A minute: longer than a normal restart of another node.</summary>
    private const int AlarmSamples = 120;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(500);

    private Map<Ascending<NodeId>, NodeId, int> failedSamples = [];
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
        var failed = Seq<NodeId>();
        foreach (var member in state.Configuration.MemberSet)
            if (member != state.Self && !(transport.IsKnownNode(member) && transport.IsReachable(member))) failed = failed.Add(member);
        if (failed.IsEmpty && failedSamples.IsEmpty) return;

        failedSamples = NodeMap.From(failed.Map(member => (member, Math.Min(AlarmSamples, failedSamples.Find(member).IfNone(0) + 1))));

        var unreachable = NodeSet.From(FindFailedFor(ReportSamples));
        if (!unreachable.Equals(reported)) observer.OnNext(new Input.ReachabilityChanged(unreachable));
        reported = unreachable;

        var message = FindFailedFor(AlarmSamples) is { IsEmpty: false } members ? Describe(state.Self, members) : null;
        if (message != alarm) observer.OnNext(new Input.AlarmChanged(AlarmKind.MemberUnreachable, Optional(message)));
        alarm = message;
    }

    private Seq<NodeId> FindFailedFor(int samples) => toSeq(failedSamples.Filter(count => count >= samples).Keys).Strict();

    private string Describe(NodeId self, Seq<NodeId> members) => string.Join(". ", Seq(
        members.Filter(transport.IsKnownNode) is { IsEmpty: false } known
            ? $"{self} cannot reach {TextFormat.Nodes(known)}: start each such member, check its address and the network, or run "
                + "'rxraft remove' if it is permanently lost"
            : "",
        members.Filter(member => !transport.IsKnownNode(member)) is { IsEmpty: false } unknown
            ? $"{self} has no usable address for {TextFormat.Nodes(unknown)}: add the address to Peers, or pass it to 'rxraft add'"
            : "").Filter(text => text != ""));
}
