using System.Reactive.Concurrency;
using System.Reactive.Linq;
using RxRaft;

namespace Examples.Walk;

[System.Diagnostics.CodeAnalysis.Experimental("RXRAFT001")]
// begin-snippet: raft-as-a-scan-put-function-into-scan-2
public static class WithScan
{
    public static void Run(TextWriter output)
    {
        var scheduler = new HistoricalScheduler();
        using var roles = Cluster.Run(crashes: Observable.Never<NodeId>(), scheduler)
            .Select(step => step.State)
            .GroupBy(state => state.Self)
            .SelectMany(states => states.DistinctUntilChanged(state => (state.Role.GetType(), state.CurrentTerm)))
            .Subscribe(state => output.WriteLine($"{state.Now,8}  {state.Self} is {state.Role.GetType().Name} in {state.CurrentTerm}"));

        scheduler.AdvanceBy(TimeSpan.FromSeconds(1));
    }
}
// end-snippet
