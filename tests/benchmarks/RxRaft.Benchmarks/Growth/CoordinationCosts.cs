using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using static System.FormattableString;
using static RxRaft.Benchmarks.LockComparison;

namespace RxRaft.Benchmarks;

/// <summary>How costs grow with the number of jobs, members, held locks and waiters.</summary>
internal static class CoordinationCosts
{
    private const int MembershipChanges = 5, AcquisitionsPerSecond = 50;

    private static readonly TimeSpan MeasuredTime = TimeSpan.FromSeconds(6), QuietTime = TimeSpan.FromSeconds(8);

    /// <summary>Longer than a lease, so that a renewal that comes too late shows as a loss.</summary>
    private static readonly TimeSpan WarmUpTime = TimeSpan.FromSeconds(12);

    private static readonly Scenario[] Scenarios =
    [
        .. new[] { 200, 500, 1_000 }.Select(count =>
            new Scenario("jobs", $"{count:N0} jobs in 20 replicas, due every 20 s", () => MeasureJobsAsync(count))),
        .. new[] { 1_000, 1_999 }.Select(count =>
            new Scenario("members", $"{count:N0} idle members with 4,096 partitions", () => MeasureMembersAsync(count))),
        .. new[] { 100, 10_000 }.Select(count => new Scenario("held", $"{count:N0} held locks", () => MeasureHeldAsync(count))),
        new("waiters", $"1,000 callers at one lock", () => MeasureWaitersAsync(1_000)),
    ];

    public static string[] Names { get; } = [.. Scenarios.Select(scenario => scenario.Name).Distinct()];

    /// <summary>Runs the scenarios with one of the names, and returns their table.</summary>
    public static async Task<string> MeasureAsync(string[] names, int reps)
    {
        // The scenarios take turns, so that a busy minute of the machine does not hit all runs of one.
        var runs = new List<(Scenario Scenario, Outcome Outcome)>();
        for (var rep = 0; rep < reps; rep++)
            foreach (var scenario in Scenarios.Where(scenario => names.Contains(scenario.Name)))
                runs.Add((scenario, await scenario.MeasureAsync()));

        return Markdown.FormatTable(
            ["", "three voters", "largest voter", "replicas", "result", "leases or locks lost"],
            runs.GroupBy(run => run.Scenario, run => run.Outcome).Select(outcomes => FormatRow(outcomes.Key, [.. outcomes])));
    }

    private static string[] FormatRow(Scenario scenario, Outcome[] runs)
    {
        object[] figures = [.. runs[0].Result.GetArguments().Select((_, index) =>
            runs.Median(run => Convert.ToDouble(run.Result.GetArgument(index), CultureInfo.InvariantCulture)))];
        return
        [
            Invariant(scenario.Title),
            Invariant($"{runs.Median(run => run.Cost.Voters):N0} ms/s"),
            Invariant($"{runs.Median(run => run.Cost.VoterMiB):N0} MiB"),
            Invariant($"{runs.Median(run => run.Cost.Replicas):N0} ms/s"),
            string.Format(CultureInfo.InvariantCulture, runs[0].Result.Format, figures),
            Invariant($"{runs.Sum(run => run.Losses):N0}"),     // a median would hide the losses of one run
        ];
    }

    private static async Task<Outcome> MeasureJobsAsync(int count)
    {
        await using var jobs = new JobDeployment(count, replicas: 20);
        await jobs.StartVotersAsync();
        await jobs.StartReplicasAsync();
        await jobs.WaitForAllWorkAsync();

        // Any stretch of one period has one occurrence. This one begins when the commands of the last are done.
        await PauseAsync(TimeSpan.FromSeconds(3));
        var occurrence = JobDeployment.NextOccurrence;
        var cost = await MeasureCostAsync(jobs, () => PauseAsync(JobDeployment.Period));
        var delays = jobs.GetDelays(occurrence);
        return new(cost, $"{delays.Length:N0} runs, late by {Rank(delays, 50):N0} ms (p99 {Rank(delays, 99):N0} ms)", jobs.Losses);
    }

    private static async Task<Outcome> MeasureMembersAsync(int count)
    {
        await using var members = new MemberDeployment(count);
        await members.StartVotersAsync();
        var clock = Stopwatch.StartNew();
        await members.StartReplicasAsync();
        await members.WaitForAllWorkAsync();
        await Deployment.WaitAsync(() => members.TimeSinceLastStart > QuietTime);
        var (settled, starts) = ((clock.Elapsed - members.TimeSinceLastStart).TotalSeconds, members.Starts);
        var idle = await MeasureCostAsync(members, () => PauseAsync(MeasuredTime));

        var before = members.Servers.ProcessorSeconds;
        clock.Restart();
        for (var change = 0; change < MembershipChanges; change++) await members.JoinAndLeaveAsync();
        var time = clock.Elapsed.TotalMilliseconds / MembershipChanges;
        var work = 1_000 * (members.Servers.ProcessorSeconds - before) / MembershipChanges;
        var moves = (double)(members.Starts - starts) / MembershipChanges;
        return new(
            idle,
            $"settled in {settled:N1} s, {starts:N0} starts; a join and leave: {time:N0} ms, {work:N0} ms of the voters, {moves:N0} starts",
            members.Losses);
    }

    private static async Task<Outcome> MeasureHeldAsync(int count)
    {
        await using var locks = new LockDeployment(count);
        await locks.StartVotersAsync();
        await locks.StartReplicasAsync();
        await TakeOthersAsync(WarmUpTime);

        double[] delays = [];
        var busy = await MeasureCostAsync(locks, async () => delays = await TakeOthersAsync(MeasuredTime));
        var idle = await MeasureCostAsync(locks, () => PauseAsync(MeasuredTime));
        var (median, tail) = (Rank(delays, 50), Rank(delays, 99));
        return new(
            idle,
            $"{AcquisitionsPerSecond:N0} others a second: {median:N1} ms each (p99 {tail:N1} ms), voters {busy.Voters:N0} ms/s",
            locks.Losses);

        async Task<double[]> TakeOthersAsync(TimeSpan duration) => await Observable
            .Interval(TimeSpan.FromSeconds(1) / AcquisitionsPerSecond).Take(duration).SelectMany(TakeAsync).ToArray();

        async Task<double> TakeAsync(long number)
        {
            var clock = Stopwatch.StartNew();
            await using (await locks.AcquireAsync(replica: 0, $"free-{number}")) return clock.Elapsed.TotalMilliseconds;
        }
    }

    private static async Task<Outcome> MeasureWaitersAsync(int count)
    {
        await using var locks = new LockDeployment(held: 0);
        await locks.StartVotersAsync();
        await locks.StartReplicasAsync();
        var (turns, isOver) = (0, false);
        var callers = Task.WhenAll(Enumerable.Range(0, count).Select(TakeTurnsAsync));
        await PauseAsync(WarmUpTime);

        var (before, clock) = (turns, Stopwatch.StartNew());
        var cost = await MeasureCostAsync(locks, () => PauseAsync(MeasuredTime));
        var rate = (turns - before) / clock.Elapsed.TotalSeconds;
        isOver = true;
        await callers;
        return new(cost, $"{rate:N0} turns a second", locks.Losses);

        async Task TakeTurnsAsync(int caller)
        {
            while (!isOver)
                await using (await locks.AcquireAsync(caller % locks.ReplicaCount, "hot")) Interlocked.Increment(ref turns);
        }
    }

    private static async Task<Cost> MeasureCostAsync(Deployment deployment, Func<Task> work)
    {
        var servers = deployment.Servers;
        var (voters, replicas, clock) = (servers.ProcessorSeconds, Environment.CpuUsage.TotalTime, Stopwatch.StartNew());
        await work();
        return new(
            1_000 * (servers.ProcessorSeconds - voters) / clock.Elapsed.TotalSeconds,
            ServerCluster.NodeIds.Max(id => servers[id].ResidentBytes) >> 20,
            1_000 * ((Environment.CpuUsage.TotalTime - replicas) / clock.Elapsed));
    }

    private static double Rank(double[] values, int percentile) =>
        values.Order().ElementAtOrDefault(values.Length * percentile / 100);

    /// <param name="Name">Selects it on the command line.</param>
    private sealed record Scenario(string Name, FormattableString Title, Func<Task<Outcome>> MeasureAsync);

    /// <param name="Result">All its arguments are numbers, so that the table can show the median of each.</param>
    private sealed record Outcome(Cost Cost, FormattableString Result, int Losses);

    /// <param name="Voters">Their processor time, in ms per second.</param>
    /// <param name="VoterMiB">The resident memory of the largest voter.</param>
    /// <param name="Replicas">The processor time of this process, in ms per second.</param>
    private sealed record Cost(double Voters, double VoterMiB, double Replicas);
}
