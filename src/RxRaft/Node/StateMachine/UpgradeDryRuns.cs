using System.Reactive.Concurrency;
using System.Reactive.Disposables;

namespace RxRaft;

/// <summary>The upgrade of one state to the highest level of its program.</summary>
/// <param name="MachineName">The name of its state machine.</param>
/// <param name="Level">That level.</param>
/// <param name="Run">Upgrades the state, checks it, and drops it. Returns whether it has a timer. Any thread, one call at a time.</param>
internal sealed record StateUpgrade(string MachineName, int Level, Func<bool> Run)
{
    public bool IsActive { get; init; }

    /// <summary>Returns the upgrade of the current state. Later entries do not affect it.</summary>
    /// <param name="maxVerifiedBytes">See <see cref="SnapshotPolicy.MaxVerifiedBytes"/>.</param>
    public static StateUpgrade Capture<TState>(
        IStateMachine<TState> machine, ReplicatedStateBuilder<TState> current, long? maxVerifiedBytes)
    {
        var (state, level, libraryLevel) = (current.State, current.FeatureLevel, current.LibraryLevel);
        return new(current.MachineName, machine.MaxFeatureLevel, () =>
        {
            // An upgrade that changes objects in place must not damage the real state.
            var upgraded = machine.AllowsMutableTypes ? machine.StateSerializer.CreateCopy(state) : state;
            var verifier = new SnapshotVerifier<TState>(machine, maxVerifiedBytes);

            // The cluster may stay at any of the levels, and takes a snapshot there.
            for (var next = Math.Max(level, machine.MinFeatureLevel) + 1; next <= machine.MaxFeatureLevel; next++)
            {
                using (InvariantScope.EnterAt(libraryLevel)) upgraded = machine.Upgrade(upgraded, next - 1, next);
                verifier.VerifyLevel(upgraded, next);
                verifier.VerifyWithoutSnapshot(upgraded);
                machine.GetNextTimer(upgraded);     // it must not throw at any level
            }

            return machine.GetNextTimer(upgraded) is not null;
        });
    }

    public override string ToString() =>
        TextFormat.Invariant($"UpgradeState of {StateMachineLevel.Describe(MachineName)} to level {Level}");
}

/// <summary>Tries upgrades on the latest states, in the background and one at a time: see <see cref="Upgrades"/>. Thread-safe.</summary>
/// <param name="background">Runs the application's code, which may never return.</param>
/// <param name="timers">Ends the pauses.</param>
/// <param name="report">Submits an input to the node.</param>
internal sealed class UpgradeDryRuns(IScheduler background, IScheduler timers, Action<Input> report) : IDisposable
{
    private static readonly TimeSpan MinTimeout = TimeSpan.FromMinutes(1);

    /// <summary>A level may be held for days. Meanwhile, the dry runs take at most 5 % of one core.</summary>
    private readonly ThrottledWorker worker = new(background, timers) { PauseFactor = 19, MinPause = TimeSpan.FromSeconds(2) };

    private readonly SerialDisposable timeout = new();

    /// <summary>Replaces the states that wait for a dry run.</summary>
    /// <param name="skipsPause">Whether the leader may be waiting for the result.</param>
    public void Enqueue(LogIndex index, StateUpgrade[] upgrades, bool skipsPause) => worker.Enqueue(() => Run(index, upgrades), skipsPause);

    public void Dispose()
    {
        worker.Dispose();
        timeout.Dispose();
    }

    private void Run(LogIndex index, StateUpgrade[] upgrades)
    {
        var (stopwatch, lastDuration) = (timers.StartStopwatch(), worker.LastDuration);
        var limit = Durations.Max(MinTimeout, 4 * lastDuration);
        var hang = TextFormat.Invariant($"{string.Join(" or ", upgrades)} has not returned for {limit.TotalSeconds:0} s");
        timeout.Disposable = timers.Schedule(limit, () => report(new Input.UpgradeTried(index, lastDuration, hang)));
        var problem = upgrades.Choose(FindProblem).HeadOrNone();
        timeout.Disposable = null;
        report(new Input.UpgradeTried(index, stopwatch.Elapsed, problem));
    }

    private Option<string> FindProblem(StateUpgrade upgrade)
    {
        try
        {
            // A state machine that begins with a timer is in use without any caller.
            if (upgrade.Run() && !upgrade.IsActive) report(new Input.StateMachineRequested(upgrade.MachineName));
            return None;
        }
        catch (Exception failure)
        {
            return $"{upgrade} throws, or its result cannot be used: {FailureText.Describe(failure)}";
        }
    }
}
