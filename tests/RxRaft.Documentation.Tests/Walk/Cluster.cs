using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using RxRaft;
using RxRaft.Protocol;

namespace Examples.Walk;

[System.Diagnostics.CodeAnalysis.Experimental("RXRAFT001")]
// begin-snippet: raft-as-a-scan-put-function-into-scan
public static class Cluster
{
    public static IObservable<Transition> Run(IObservable<NodeId> crashes, IScheduler scheduler) =>
        Observable.Create<Transition>(observer =>
        {
            var clock = scheduler.StartStopwatch();
            var ticks = Observable.Interval(TimeSpan.FromMilliseconds(10), scheduler).Select(_ => new Input.Tick());
            var results = new Subject<(NodeId To, Input Input)>();
            var steps = Nodes.Configuration.Members.Select(RunNode).Merge().Publish();

            return new CompositeDisposable(
                steps.Subscribe(observer),
                steps.SelectMany(Nodes.Perform).Delay(TimeSpan.FromMilliseconds(5), scheduler).Subscribe(results),
                steps.Connect());

            IObservable<Transition> RunNode(NodeId node)
            {
                var boot = Nodes.Boot(node);
                return results.Where(result => result.To == node).Select(result => result.Input)
                    .Merge(ticks)
                    .Select(input => input with { At = new MonotonicTime(clock.Elapsed) })
                    .Scan(boot, (last, input) => Raft.Step(last.State, input))
                    .StartWith(boot)
                    .TakeUntil(crashes.Where(crashed => crashed == node));
            }
        });
}
// end-snippet
