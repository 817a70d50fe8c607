using System.Reactive.Linq;
using System.Reactive.Subjects;
using Microsoft.Reactive.Testing;
using RxRaft;
using RxRaft.Protocol;

namespace Examples;

[System.Diagnostics.CodeAnalysis.Experimental("RXRAFT001")]
public sealed class ScanExample
{
    [Fact]
    public void Scan_over_inputs_elects_the_only_voter()
    {
        var (messages, ticks, requests, results) = (new Subject<Input>(), new Subject<Input>(), new Subject<Input>(), new Subject<Input>());
        var boot = Raft.Boot(new NodeId(1), ClusterConfiguration.Of(1), ProtocolOptions.Default, PersistentState.Empty, startId: 42);
        var (effects, scheduler) = (new List<Effect>(), new TestScheduler());

        // begin-snippet: readme
        Observable.Merge(messages, ticks, requests, results)
            .Scan(boot, (last, input) => Raft.Step(last.State, input))      // pure: no clock, I/O or locks
            .StartWith(boot)
            .SelectMany(step => step.Effects)                               // write, send, apply
            .SelectMany(Perform)
            .Subscribe(results);
        // end-snippet

        ticks.OnNext(new Input.Tick { At = boot.State.NextDeadline });
        scheduler.Start();

        Assert.Contains(effects, effect => effect is Effect.Apply);

        IObservable<Input> Perform(Effect effect)
        {
            effects.Add(effect);
            return effect is Effect.Persist write
                ? Observable.Return(new Input.Persisted(write.CurrentTerm, write.VotedFor, write.LastLog) { At = boot.State.NextDeadline })
                    .ObserveOn(scheduler)
                : Observable.Empty<Input>();
        }
    }
}
