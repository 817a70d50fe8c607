using System.IO;
using System.Linq;
using System.Net;
using System.Reactive.Linq;
using System.Threading.Tasks;
using HdrHistogram;
using static System.FormattableString;
using Deadlines = System.Collections.Immutable.ImmutableSortedSet<long>;

namespace RxRaft.Benchmarks;

/// <summary>How late 10,000 timers a second fire, while 100,000 wait.</summary>
/// <remarks>Three processes with JSON, files, default settings, and so snapshots, and the default garbage collector.</remarks>
internal static class TimerDelay
{
    private const int PendingTimers = 100_000;

    /// <summary>Each timer that fires sets a new one, this much later.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(20);

    /// <summary>The command of the child processes.</summary>
    public static Cli.Command CreateNodeCommand()
    {
        var (id, port, directory) = (new Cli.Argument<int>("id"), new Cli.Argument<int>("port"), new Cli.Argument<string>("directory"));
        var command = new Cli.Command("timer-node") { id, port, directory };
        command.Hidden = true;
        return command.RunsAsync(input => RunNodeAsync(input.GetValue(id), input.GetValue(port), input.GetRequiredValue(directory)));
    }

    public static async Task MeasureAsync()
    {
        var (directory, port) = (Directory.CreateTempSubdirectory("rxraft-timers-"), FreePorts.GetConsecutivePorts(4).Head);
        var program = typeof(TimerDelay).Assembly.Location;
        var outputs = await Task.WhenAll(ProcessCluster.NodeIds.Select(id =>
            Programs.Dotnet(program, "timer-node", $"{id}", $"{port}", Path.Combine(directory.FullName, $"{id}"))
                .WithEnvironmentVariables(variables => variables.Set("DOTNET_gcServer", "0").Set("DOTNET_gcConcurrent", "1"))
                .RunAsync()));
        directory.Delete(recursive: true);
        Console.Write(string.Concat(outputs));
    }

    /// <summary>Only the leader prints what it has measured.</summary>
    private static async Task RunNodeAsync(int number, int port, string directory)
    {
        var (name, id, schedule) = (new ClusterId("timers"), new NodeId((ulong)number), new Schedule());
        var peers = ProcessCluster.NodeIds.ToDictionary(peer => new NodeId((ulong)peer), peer => (EndPoint)GetEndPoint(peer));
        await using var transport = TcpTransport.Start(new(name, id, GetEndPoint(number)) { Peers = peers });
        using var storage = FileStorage.Open(directory, name, id);
        await using var node = RaftNode.Start(
            new() { Id = id, InitialConfiguration = ClusterConfiguration.Of(1, 2, 3), Transport = transport, Storage = storage }, schedule);

        await node.ProposeAsync(Schedule.Fill, "once");
        await Observable.Timer(Period);                   // until the JIT has finished
        var (proposed, applied, pausesBefore) = (CreateHistogram(), CreateHistogram(), GC.GetTotalPauseDuration());
        (schedule.Proposed, schedule.Applied) = (proposed, applied);
        await Observable.Timer(Duration);
        (schedule.Proposed, schedule.Applied) = (null, null);
        var (isLeader, pauses) = (node.Status.Role == NodeRole.Leader, GC.GetTotalPauseDuration() - pausesBefore);
        await Observable.Timer(TimeSpan.FromSeconds(1));  // until all have ended their measurement
        if (!isLeader) return;

        Console.WriteLine(Invariant($"{applied.TotalCount:N0} timers in {Duration.TotalSeconds} s, while {PendingTimers:N0} were pending"));
        Print("in the leader's log", proposed);
        Print("committed and applied", applied);
        Console.WriteLine(Invariant($"  the garbage collector paused the leader for {pauses.TotalMilliseconds:F0} ms in all"));

        IPEndPoint GetEndPoint(int peer) => new(IPAddress.Loopback, port + peer);
    }

    private static LongHistogram CreateHistogram() => new(TimeSpan.TicksPerHour, 3);

    private static void Print(string moment, LongHistogram delays)
    {
        double Get(double percentile) => new TimeSpan(delays.GetValueAtPercentile(percentile)).TotalMilliseconds;
        Console.WriteLine(Invariant($"  {moment} after: median {Get(50):F1} ms, 99 % {Get(99):F1} ms, all {Get(100):F1} ms"));
    }

    /// <summary>The state has the deadlines in ticks. A command is a deadline that has come.</summary>
    private sealed class Schedule : JsonStateMachine<Deadlines, long, int>
    {
        /// <summary>The command that creates all timers.</summary>
        public const long Fill = -1;

        public LongHistogram? Proposed { get; set; }

        public LongHistogram? Applied { get; set; }

        public override Deadlines InitialState => [];

        public override Option<Timer<long>> GetNextTimer(Deadlines state) => state.IsEmpty ? None : At(new TimeSpan(state.Min), state.Min);

        public override (Deadlines State, int Result) Apply(Deadlines state, long command, ApplyContext context)
        {
            var now = context.ElapsedTime.Ticks;
            if (command == Fill) return ([.. Enumerable.Range(1, PendingTimers).Select(i => now + Period.Ticks * i / PendingTimers)], 0);
            if (command > now) throw new InvariantViolationException("a timer has fired early");
            if (!state.Contains(command)) return (state, 0);

            if (!context.IsLookahead)
            {
                Proposed?.RecordValue(now - command);
                Applied?.RecordValue(now - command + Math.Max(0, (DateTimeOffset.UtcNow - context.WallClock).Ticks));
            }

            return (state.Remove(command).Add(command + Period.Ticks), 0);
        }
    }
}
