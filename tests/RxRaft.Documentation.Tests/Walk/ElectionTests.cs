using System.Reactive.Linq;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Protocol;

namespace Examples.Walk;

[System.Diagnostics.CodeAnalysis.Experimental("RXRAFT001")]
// begin-snippet: raft-as-a-scan-test-scan-with-marbles
public sealed class ElectionTests : ReactiveTest
{
    private const long Ms = TimeSpan.TicksPerMillisecond;

    [Fact]
    public void Leader_is_replaced_only_while_a_majority_runs()
    {
        var scheduler = new TestScheduler();
        var crashes = scheduler.CreateHotObservable(
            OnNext(500 * Ms, new NodeId(1)),
            OnNext(1000 * Ms, new NodeId(2)));

        var leaders = scheduler.Start(
            () => Cluster.Run(crashes, scheduler)
                .Where(step => step.State.Role is Role.Leader)
                .Select(step => $"{step.State.Self} leads {step.State.CurrentTerm}")
                .DistinctUntilChanged()
                .Sample(TimeSpan.FromMilliseconds(100), scheduler),
            created: 0, subscribed: 100 * Ms, disposed: 5000 * Ms);

        leaders.Messages.AssertEqual(
            OnNext(400 * Ms, "S1 leads T1"),
            OnNext(800 * Ms, "S2 leads T2"));
    }
}
// end-snippet
