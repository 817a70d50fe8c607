using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft.Hosting;

/// <summary>An alarm that a state machine raises while its node leads.</summary>
/// <param name="Start">Begins the work, which ends with the node.</param>
internal sealed record StateAlarm(AlarmKind Kind, Action<RaftNode> Start)
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(2);

    /// <param name="timers">Takes the samples. The function of the application runs on other threads.</param>
    public static StateAlarm Create<TState>(
        AlarmKind kind, Func<IObservable<TState>, IObservable<string?>> describe, IScheduler timers)
    {
        return new(kind, Raise);

        void Raise(RaftNode node) => node.Role
            .Select(role => role == NodeRole.Leader ? Describe(node.Machines.Get<TState>()) : Observable.Return<string?>(null))
            .Switch()
            .SkipWhile(message => message is null)
            .DistinctUntilChanged()
            .Subscribe(message => node.Runtime.Report(new Input.AlarmChanged(kind, Optional(message))), onError: _ => { });

        IObservable<string?> Describe(StateMachineNode<TState> node) => Observable
            .Defer(() => describe(Observable.Interval(SampleInterval, timers)
                .DeliverLatestOn(node.Runtime.Threads.Observers)
                .Select(_ => node.LatestState.State)))
            .Catch((Exception failure) =>
                Observable.Return($"The check for this alarm has thrown {failure.GetType().Name}: correct its function in AddAlarm"));
    }
}
