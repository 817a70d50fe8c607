using System.IO;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using static System.FormattableString;

namespace RxRaft.Samples;

/// <summary>Plays a scenario in real time or in virtual time, and prints each event.</summary>
internal static class ScenarioProgram
{
    private const int MaxAttempts = 3;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(13);              // for the whole scenario
    private static readonly TimeSpan LongStall = TimeSpan.FromMilliseconds(75);         // half of the shortest timeout

    /// <summary>Plays the scenario in real time. Nodes, timers and network share the thread of one event loop.</summary>
    /// <param name="speed">Simulated time relative to real time.</param>
    /// <returns>The exit code.</returns>
    public static int RunInRealTime(double speed, TextWriter output, TextWriter errors)
    {
        output.WriteLine(Invariant($"Five simulated nodes, {speed} x real time, elections after 150-300 ms."));
        return RetryAfterStalls(() => PlayInRealTime(speed, output), output, errors);
    }

    /// <summary>
    /// Repeats a failed scenario if the computer stalled meanwhile: such a failure is no fault of the algorithm.
    /// </summary>
    /// <param name="play">Returns the failure, if there was one, and the longest time in which no timer ran.</param>
    internal static int RetryAfterStalls(
        Func<(Exception? Failure, TimeSpan Stall)> play, TextWriter output, TextWriter errors)
    {
        for (var attempt = 1; ; attempt++)
        {
            var (failure, stall) = play();
            if (failure is not ScenarioFailedException || stall < LongStall || attempt == MaxAttempts)
                return GetExitCode(failure, errors);

            output.WriteLine();
            output.WriteLine(Invariant($"The computer stalled for {stall.TotalMilliseconds:0} ms."));
            output.WriteLine("Nodes cannot distinguish that from a failed leader. The scenario starts again:");
        }
    }

    private static (Exception? Failure, TimeSpan Stall) PlayInRealTime(double speed, TextWriter output)
    {
        using var thread = new EventLoopScheduler();
        var scheduler    = new DriftingScheduler(thread, speed);
        var seed         = unchecked((ulong)Random.Shared.NextInt64());
        var longestStall = TimeSpan.Zero;
        using var stallMeter = Observable.Interval(PollInterval, scheduler).TimeInterval(scheduler)
            .Subscribe(tick => longestStall = tick.Interval > longestStall ? tick.Interval : longestStall);

        var end = Play(ElectionScenario.Steps, seed, scheduler, output).SubscribeOn(thread).Materialize().Wait();
        return (end.Exception, longestStall);
    }

    /// <summary>Plays the scenario in virtual time, as fast as possible. All random choices follow from the seed.</summary>
    /// <returns>The exit code.</returns>
    public static int RunInVirtualTime(ulong seed, TextWriter output, TextWriter errors) =>
        RunInVirtualTime(ElectionScenario.Steps, seed, output, errors);

    internal static int RunInVirtualTime(Seq<ScenarioStep> steps, ulong seed, TextWriter output, TextWriter errors)
    {
        var scheduler = new HistoricalScheduler();
        Exception? failure = null;

        output.WriteLine($"Five simulated nodes, virtual time, seed {seed}, elections after 150-300 ms.");
        using var scenario = Play(steps, seed, scheduler, output).Subscribe(_ => { }, error => failure = error);
        scheduler.Start();
        return GetExitCode(failure, errors);
    }

    /// <summary>Plays the steps one after the other.</summary>
    /// <returns>Fails if an expectation is not fulfilled in time, or if a property of Raft is violated.</returns>
    private static IObservable<Unit> Play(Seq<ScenarioStep> steps, ulong seed, IScheduler scheduler, TextWriter output) =>
        Observable.Using(() => new SimulatedCluster(new SimulatedClusterOptions { Seed = seed }, scheduler), cluster =>
            Observable.Using(() => DescribeEvents(cluster).Subscribe(output.WriteLine), _ =>
            {
                var context = new ScenarioContext(cluster);
                return Observable.Concat(steps.Map((i, step) => Play(step, i + 1, context, scheduler, output)));
            }));

    private static IObservable<EventLine> DescribeEvents(SimulatedCluster cluster) =>
        cluster.Events.SelectMany(simulationEvent => EventLine.Create(simulationEvent));

    private static IObservable<Unit> Play(
        ScenarioStep step, int number, ScenarioContext context, IScheduler scheduler, TextWriter output) =>
        Observable.Defer(() =>
        {
            output.WriteLine($"{Environment.NewLine}{number}. {step.Describe(context)}");
            step.Act(context);
            var expectation = step.DescribeExpectation(context);
            var failure = new ScenarioFailedException($"Step {number} expected this, but it did not happen: {expectation}");

            return Observable.Interval(PollInterval, scheduler)
                .Select(_ => IsFulfilled(step, context))
                .Scan(TimeSpan.Zero, (duration, isFulfilled) => isFulfilled ? duration + PollInterval : TimeSpan.Zero)
                .FirstAsync(duration => duration >= step.Duration)
                .Timeout(TimeLimit - context.Cluster.Now, Observable.Throw<TimeSpan>(failure), scheduler)
                .Do(_ => output.WriteLine(
                    Invariant($"{context.Cluster.Now.TotalSeconds,8:0.000} s  =>  As expected, {expectation}.")))
                .Select(_ => Unit.Default);
        });

    private static bool IsFulfilled(ScenarioStep step, ScenarioContext context)
    {
        if (context.Cluster.Violation is { } violation) throw violation;
        return step.IsFulfilled(context);
    }

    private static int GetExitCode(Exception? failure, TextWriter errors)
    {
        if (failure is null) return 0;

        errors.WriteLine($"The scenario failed. {failure.Message}");
        return 1;
    }
}

/// <summary>An expectation of a scenario was not fulfilled in time.</summary>
internal sealed class ScenarioFailedException(string message) : Exception(message);
