using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft.Samples;

/// <summary>Runs a simulation for as long as its status is observed.</summary>
internal static class SimulationLoop
{
    private static readonly TimeSpan FrameInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Creates a simulation for each observer, and emits its status about 20 times per second.</summary>
    /// <param name="speed">Simulated time relative to real time.</param>
    /// <param name="actions">Actions to apply to the simulation. They may arrive on any thread.</param>
    /// <param name="thread">A scheduler with one thread. The simulation is not thread-safe, so all work runs there.</param>
    public static IObservable<ClusterStatus> Run(double speed, IObservable<Action<SteppableSimulation>> actions, IScheduler thread) =>
        Observable.Using(() => new SteppableSimulation(seed: unchecked((ulong)Random.Shared.NextInt64())), simulation =>
        {
            var status = Observable.Interval(FrameInterval, thread)
                .TimeInterval(thread)
                .Do(frame => simulation.Advance(frame.Interval * speed))
                .Select(_ => simulation.GetStatus());

            var appliedActions = actions
                .ObserveOn(thread)
                .Do(apply => apply(simulation))
                .SelectMany(_ => Observable.Empty<ClusterStatus>());

            return status.Merge(appliedActions);
        })
        .SubscribeOn(thread);
}
