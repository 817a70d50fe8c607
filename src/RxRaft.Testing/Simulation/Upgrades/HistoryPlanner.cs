using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Chooses the commands of a recording from a workload and from the timers, and gives them their times.</summary>
/// <remarks>
/// The first third of a history avoids timers and does not prefer rare commands, because those may disable the usual commands. Later,
/// time sometimes skips to the next timer, and rare commands are preferred. After two thirds, the workload pauses while timers fire.
/// </remarks>
internal sealed class HistoryPlanner<TState>
{
    /// <summary>The limit of attempts to get an accepted command. The workload may also generate commands of other levels.</summary>
    private const int AttemptsPerCommand = 100;

    /// <summary>The effort of the search for rare cases, such as a payment that succeeds among many that are refused.</summary>
    private const int Plans = 16, Alternatives = 20, RareCount = 3;

    private const int DueTimersPerCommand = 3;

    /// <summary>The limits for the number of timers, because a recurring timer never ends.</summary>
    private const int TimersInPause = 40, MaxSearchedTimers = 1_000;

    private static readonly TimeSpan MaxPause = TimeSpan.FromDays(400);

    /// <summary>The longest wait for a timer. A later timer means "never", and would overflow the clocks.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(50 * 365);

    /// <summary>The upper bounds of the time between commands. The long ones pass deadlines that have no timer.</summary>
    private static readonly TimeSpan[] Gaps =
        [.. new[] { 0.01, 0.1, 0.1, 0.1, 1, 1, 1, 1, 10, 10, 10, 100, 100, 3_600, 86_400, 40 * 86_400 }.Select(TimeSpan.FromSeconds)];

    private readonly Workload<TState> workload;
    private readonly MachineAtLevel<TState> machine;
    private readonly SeededRandom random;
    private readonly List<(ApplyContext, ICommand<TState>)> commands = [];
    private readonly Dictionary<Case, int> caseCounts = [];
    private TState state;
    private ApplyContext now;

    private HistoryPlanner(Workload<TState> workload, MachineAtLevel<TState> machine, TState state, ApplyContext start, ulong seed)
    {
        (this.workload, this.machine, this.state) = (workload, machine, state);
        now = start with { FeatureLevel = machine.Level };
        random = new(seed);
    }

    /// <summary>The context of a new cluster. Its date is a little earlier than the dates in a state machine's code.</summary>
    private static ApplyContext FirstContext => new()
    {
        Index = new(10),
        Term = new(2),
        ElapsedTime = TimeSpan.FromSeconds(7),
        WallClock = VirtualTime.FirstDay + TimeSpan.FromSeconds(7),
    };

    /// <summary>Makes several plans, and returns the one with the most different cases.</summary>
    /// <param name="workload">Generates the commands.</param>
    /// <param name="machine">Applies them.</param>
    /// <param name="start">The first state, as in a recording.</param>
    /// <param name="previous">The context of the last command at the previous level; null for a new cluster.</param>
    /// <param name="count">The number of commands from the workload.</param>
    public static List<(ApplyContext Context, ICommand<TState> Command)> Plan(
        Workload<TState> workload, MachineAtLevel<TState> machine, string start, ApplyContext? previous, int count)
    {
        var seeds = new SeededRandom((ulong)machine.Level);
        var context = (previous ?? FirstContext) with { LibraryLevel = ClusterMetadata.MaxLibraryLevel };
        return Enumerable.Range(0, Plans).Select(_ => MakePlan()).MaxBy(plan => plan.caseCounts.Count)!.commands;

        HistoryPlanner<TState> MakePlan()
        {
            var state = machine.States.Read(start);
            var plan = new HistoryPlanner<TState>(workload, machine, state, context, seeds.NextUInt64());
            plan.Run(count);
            return plan;
        }
    }

    private static ApplyContext Add(ApplyContext context, TimeSpan duration)
    {
        var rounded = TimeSpan.FromMilliseconds((long)Math.Ceiling(duration.TotalMilliseconds));    // as the wall clock of a node
        return context with { ElapsedTime = context.ElapsedTime + rounded, WallClock = context.WallClock + rounded };
    }

    private void Run(int count)
    {
        for (var i = 0; i < count; i++)
        {
            if (i == 2 * count / 3) Pause(TimersInPause);
            PassTime(maySkip: i > count / 3);
            if (random.NextBool(0.03)) now = now with { Term = now.Term.Next };
            var usual = GenerateCommand();
            Apply(i > count / 3 ? GenerateAlternatives().Prepend(usual).FirstOrDefault(IsRare, usual) : usual);
        }

        Pause(timerCount: 0);       // so that the next level has open deadlines to migrate
    }

    private ICommand<TState> GenerateCommand()
    {
        for (var attempt = 0; attempt < AttemptsPerCommand; attempt++)
        {
            var command = workload.GenerateCommand(random, (int)now.Index.Next.Value, state);
            if (machine.FindRejection(command) is null) return command;

            now = now with { Index = now.Index.Next };      // each command needs another number
        }

        throw Violations.Create(TextFormat.Invariant(
            $"level {machine.Level} rejects {AttemptsPerCommand} commands of the workload in a row: also generate commands of that level"));
    }

    /// <summary>Generates further candidates for the next command. They share one number, because at most one is chosen.</summary>
    private IEnumerable<ICommand<TState>> GenerateAlternatives() => Enumerable.Range(0, Alternatives)
        .Select(_ => workload.GenerateCommand(random, (int)now.Index.Next.Value, state))
        .Where(command => machine.FindRejection(command) is null);

    private bool IsRare(ICommand<TState> command) =>
        caseCounts.GetValueOrDefault(Try(state, command, now with { Index = now.Index.Next }).Case) < RareCount;

    /// <summary>Applies a command without the checks, which are slow.</summary>
    private (TState State, Case Case) Try(TState before, ICommand<TState> command, ApplyContext context)
    {
        var copy = machine.Commands.Read(machine.Write(command));
        try
        {
            var after = workload.StateMachine.Apply(before, copy, context).State;
            return (after, new(command.GetType(), Exception: null, KeepsState: Equals(before, after)));
        }
        catch (Exception failure)
        {
            return (before, new(command.GetType(), failure.GetType(), KeepsState: true));
        }
    }

    private void Apply(ICommand<TState> command)
    {
        now = now with { Index = now.Index.Next };
        (state, var applied) = Try(state, command, now);
        commands.Add((now, command));
        caseCounts[applied] = caseCounts.GetValueOrDefault(applied) + 1;
    }

    private void PassTime(bool maySkip)
    {
        var gap = random.NextBetween(TimeSpan.Zero, Gaps[random.NextInt(Gaps.Length)]);
        if (FindTimer(state, now) is var (wait, _))
            gap = maySkip && wait < MaxPause && random.NextBool(0.15) ? wait : TimeSpan.FromTicks(Math.Min(gap.Ticks, wait.Ticks / 16));
        now = Add(now, gap);

        // Sometimes a command comes before a timer that is due, as after an outage.
        for (var i = 0; i < DueTimersPerCommand && random.NextBool(0.7); i++)
            if (FindTimer(state, now) is ({ Ticks: 0 }, var command)) Apply(command);
    }

    /// <summary>Fires the given number of timers, and more if a later timer reaches a new case.</summary>
    private void Pause(int timerCount)
    {
        var timers = FindComingTimers();
        var usual = timers.Take(timerCount).Count(timer => timer.Passed <= MaxPause);
        var needed = timers.Index().DistinctBy(timer => timer.Item.Case)
            .Where(timer => !caseCounts.ContainsKey(timer.Item.Case)).Select(timer => timer.Index + 1);
        var start = now;
        foreach (var (passed, command, _) in timers.Take(needed.Append(usual).Max()))
        {
            now = Add(start, passed) with { Index = now.Index };
            Apply(command);
        }
    }

    /// <summary>Returns the timers that would fire if no client sent a command, each with its time from now.</summary>
    private List<(TimeSpan Passed, ICommand<TState> Command, Case Case)> FindComingTimers()
    {
        var (future, context, passed) = (state, now, TimeSpan.Zero);
        var timers = new List<(TimeSpan, ICommand<TState>, Case)>();
        while (timers.Count < MaxSearchedTimers && passed < MaxWait && FindTimer(future, context) is var (wait, command))
        {
            // Each wait at least doubles the time, so that a tick each second does not hide next month.
            if (wait > TimeSpan.Zero) passed = Add(default, passed + Durations.Max(wait, passed)).ElapsedTime;
            context = Add(now, passed) with { Index = context.Index.Next };
            (future, var applied) = Try(future, command, context);
            timers.Add((passed, command, applied));
            if (applied.KeepsState) break;      // the same timer would follow for ever
        }

        return timers;
    }

    /// <summary>Returns the timer that is due first, or has been due for longest. Its wait is not negative.</summary>
    private (TimeSpan Wait, ICommand<TState> Command)? FindTimer(TState current, ApplyContext context)
    {
        var next = workload.StateMachine.GetNextTimer(current) ?? default;
        var timers = new List<(TimeSpan Wait, ICommand<TState> Command)>();
        if (next.AtElapsedTime is var (due, command)) timers.Add((Durations.Max(due, TimeSpan.Zero) - context.ElapsedTime, command));
        if (next.AtWallClock is var (date, atDate)) timers.Add((date - context.WallClock, atDate));
        return timers.Count > 0 && timers.MinBy(timer => timer.Wait) is var (wait, first) && wait < MaxWait
            ? (Durations.Max(wait, TimeSpan.Zero), first)
            : null;
    }

    /// <summary>A type of command, and roughly what it has done.</summary>
    private sealed record Case(Type Command, Type? Exception, bool KeepsState);
}
