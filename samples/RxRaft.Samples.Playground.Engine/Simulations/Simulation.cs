using System.Diagnostics;
using System.IO;
using System.Text.Json;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Samples.Playground;

/// <summary>A simulated cluster of real nodes with a key-value store, and every moment of its run. Not thread-safe.</summary>
/// <remarks>
/// The seed and the commands with their times determine the run. Running nodes cannot be copied, so links and branches run it again.
/// </remarks>
public sealed class Simulation : ITimeline
{
    /// <summary>The number of moments at which a run ends. It limits the memory, and the time to open a link.</summary>
    public const int MaxMoments = 30_000;

    /// <summary>The number of commands that a run accepts.</summary>
    public const int MaxCommands = 500;

    /// <summary>The virtual time at which a run ends.</summary>
    public static readonly TimeSpan MaxDuration = TimeSpan.FromMinutes(4);

    /// <summary>The real time between two reports of progress, in which the page cannot react.</summary>
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lesson? lesson;
    private readonly ulong seed;
    private readonly MomentBuilder builder;
    private readonly GoldenInterpreter interpreter;
    private readonly List<TimedCommand> commands = [];
    private readonly List<(Moment Moment, int Actions, int Commands)> moments = [];

    /// <summary>Creates the cluster of a lesson or of the playground, and starts its nodes.</summary>
    internal Simulation(Lesson? lesson, ulong seed, Func<NodeState, Input, Transition>? step = null)
    {
        (this.lesson, this.seed) = (lesson, seed);
        builder = new MomentBuilder(() => Cluster);
        interpreter = new GoldenInterpreter(
            step ?? Raft.Step, item => builder.Add(item, interpreter!.LastInput),
            (node, result) => builder.AddText(node, $"Result of {result}"));
        Scheduler.ActionCompleted += AddMoment;

        // At 50 times slower, a message takes half a second.
        var setup = lesson?.ReadSetup()
            ?? [FormattableString.Invariant($"cluster nodes=5 new-members=S6,S7 seed={seed} network-latency=10ms"), "start S1 S2 S3 S4 S5"];
        foreach (var command in setup) Interpret(command);
        AddMomentOfCommand(UserCommand.Split(setup[^1]));
        AllNodes = [.. Cluster.Nodes];
    }

    /// <summary>The nodes in the order of their ids, including spare ones that have not started.</summary>
    public IReadOnlyList<NodeId> AllNodes { get; }

    /// <summary>Why the run cannot continue, in sentences for the user; null while it can.</summary>
    public string? EndReason =>
        Cluster.Violation is { } violation ? $"The run has ended, because a safety property is broken: {violation.Message}."
        : Count >= MaxMoments ? $"This run has reached its limit of {MaxMoments} moments. Go back and branch off, or use a new seed."
        : Duration >= MaxDuration ? $"This run has reached its limit of {MaxDuration.Minutes} minutes. Go back, or use a new seed."
        : null;

    /// <inheritdoc/>
    public int Count => moments.Count;

    /// <inheritdoc/>
    public TimeSpan Duration => TimeSpan.FromTicks(Scheduler.Clock);

    internal SimulatedCluster Cluster => interpreter.Cluster;

    private SteppingScheduler Scheduler => interpreter.Scheduler;

    private RunPosition Position => new(Scheduler.Clock, Scheduler.HasDueAction ? Scheduler.ActionsAtClock : RunPosition.AllActions);

    /// <inheritdoc/>
    public Moment this[int index] => moments[index].Moment;

    /// <summary>Starts the voters S1 to S5, at time zero. S6 and S7 are spare nodes.</summary>
    /// <param name="seed">Determines the election timeouts.</param>
    public static Simulation Create(ulong seed) => new(lesson: null, seed);

    /// <summary>Repeats the run of <see cref="ToLink"/>. The link may come from anywhere.</summary>
    /// <param name="link">The link, without '#'.</param>
    /// <param name="reportProgress">Gets a fraction from 0 to 1, every 50 ms. It can yield to the page, and throw to cancel.</param>
    /// <exception cref="ScriptException">The link is damaged, or exceeds a limit.</exception>
    public static async Task<Simulation> FromLinkAsync(string link, Func<double, Task> reportProgress) =>
        await ReplayAsync(RunScript.Parse(link), reportProgress);

    /// <summary>Returns the command of a log entry as text, such as <c>put x 1</c>; null if it is not one of the key-value store.</summary>
    public static string? DescribeCommand(Payload.Command command)
    {
        try
        {
            return KeyValueStateMachine.Instance.CommandSerializer.Deserialize(command.Bytes).ToString()!;
        }
        catch (Exception exception) when (exception is JsonException or IOException or InvalidDataException or FormatException)
        {
            return null;
        }
    }

    /// <summary>Runs up to a virtual time (inclusive), or to an <see cref="EndReason"/>. A past time has no effect.</summary>
    public void RunUntil(TimeSpan time)
    {
        while (RunNext(new(time.Ticks))) { }
    }

    /// <summary>Runs until there is exactly one more moment, but at most for some virtual time.</summary>
    public void RunToNextMoment(TimeSpan limit)
    {
        var (count, end) = (Count, new RunPosition((Duration + limit).Ticks));
        while (Count == count && RunNext(end)) { }
    }

    /// <summary>Executes a command at the end of the timeline, and adds one moment. The result of a request is a later moment.</summary>
    /// <param name="command">A request or a fault in the language of the golden files, such as <c>put S1 x 1</c>.</param>
    /// <exception cref="ScriptException">The command is wrong or not possible now. Nothing has changed.</exception>
    public void Execute(string command)
    {
        if (EndReason is { } reason) throw new ScriptException(reason);
        if (commands.Count == MaxCommands)
            throw new ScriptException($"This run has reached its limit of {MaxCommands} actions. Go back, or use a new seed.");

        if (TryExecute(command) is { } problem) throw new ScriptException($"That is not possible: {problem}.");
    }

    /// <summary>Returns the seed, all commands with their times, and the end of the run. It is safe after the '#' of a URL.</summary>
    public string ToLink() => new RunScript(lesson, seed, commands, Position).ToLink();

    /// <summary>Returns a new simulation with the same moments up to an index (inclusive), and without the commands after it.</summary>
    /// <param name="index">The last moment of the branch.</param>
    /// <param name="time">Its duration. It is limited to the time between that moment and the next.</param>
    /// <param name="reportProgress">As for <see cref="FromLinkAsync"/>.</param>
    public Task<Simulation> BranchAsync(int index, TimeSpan time, Func<double, Task> reportProgress)
    {
        var (moment, actions, commandCount) = moments[index];
        var latest = index + 1 < Count ? new RunPosition(this[index + 1].Event.At.Ticks - 1) : Position;
        var end = latest.IsBefore(new(time.Ticks)) ? latest : new(time.Ticks);
        if (end.Ticks <= moment.Event.At.Ticks) end = new(moment.Event.At.Ticks, actions);
        return ReplayAsync(new(lesson, seed, commands[..commandCount], end), reportProgress);
    }

    /// <inheritdoc/>
    public int FindIndex(TimeSpan time)
    {
        var (low, high) = (0, Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = this[middle].Event.At <= time ? (middle, high) : (low, middle - 1);
        }

        return low;
    }

    /// <inheritdoc/>
    public int FindQuickIndex(int index) => index;

    /// <inheritdoc/>
    public IEnumerable<TimelineEvent> GetEvents(int firstIndex)
    {
        for (var index = firstIndex; index < Count; index++) yield return this[index].Event;
    }

    /// <summary>Executes a command without the checks for users, and without recording it for links.</summary>
    internal void Interpret(string command)
    {
        using var scope = new NoSynchronizationContext();
        interpreter.Execute(GoldenCommand.Parse("command", command));
    }

    private static async Task<Simulation> ReplayAsync(RunScript script, Func<double, Task> reportProgress)
    {
        var simulation = new Simulation(script.Lesson, script.Seed);
        var lastReport = Stopwatch.GetTimestamp();
        for (var next = 0; ;)
        {
            if (!simulation.RunNext(next < script.Commands.Count ? script.Commands[next].Position : script.End))
            {
                if (next == script.Commands.Count) return simulation;

                var problem = simulation.EndReason is null ? simulation.TryExecute(script.Commands[next].Text) : "the run has ended";
                next++;
                if (problem is not null) throw RunScript.CreateError($"its action {next} is not possible: {problem}");
            }

            if (Stopwatch.GetElapsedTime(lastReport) < ProgressInterval) continue;

            await reportProgress((double)simulation.Duration.Ticks / Math.Max(1, script.End.Ticks));
            lastReport = Stopwatch.GetTimestamp();
        }
    }

    /// <summary>Runs one action of the scheduler. Returns false if the run has reached a position, or has ended.</summary>
    private bool RunNext(RunPosition end)
    {
        if (EndReason is not null || !new RunPosition(Scheduler.Clock, Scheduler.ActionsAtClock).IsBefore(end)) return false;

        using var scope = new NoSynchronizationContext();
        return Scheduler.RunNext(Math.Min(end.Ticks, MaxDuration.Ticks));
    }

    /// <summary>Returns null, or why the command is not possible.</summary>
    private string? TryExecute(string command)
    {
        try
        {
            var (words, position) = (UserCommand.Split(command), Position);
            Interpret(command);
            commands.Add(new(position, string.Join(' ', words)));
            AddMomentOfCommand(words);
            return null;
        }
        catch (GoldenException exception)
        {
            return exception.Problem;
        }
    }

    private void AddMomentOfCommand(string[] words)
    {
        var (node, text) = UserCommand.Describe(words);
        builder.SetCommand(node is null ? null : GoldenCommand.Parse("command", words[0]).ParseNode(node), text);
        AddMoment();
    }

    private void AddMoment()
    {
        if (builder.Build() is { } moment) moments.Add((moment, Scheduler.ActionsAtClock, commands.Count));
    }

    /// <summary>With a context, .NET would move some continuations of requests to the thread pool, out of virtual time.</summary>
    private readonly struct NoSynchronizationContext : IDisposable
    {
        private readonly SynchronizationContext? previous = SynchronizationContext.Current;

        public NoSynchronizationContext() => SynchronizationContext.SetSynchronizationContext(null);

        public void Dispose() => SynchronizationContext.SetSynchronizationContext(previous);
    }
}
