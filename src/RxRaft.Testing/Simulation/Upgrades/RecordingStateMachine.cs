using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using static RxRaft.Testing.VersionComparison;

namespace RxRaft.Testing;

/// <summary>One version of a state machine. It records the outcome of each command, for a comparison with another version.</summary>
internal sealed class RecordingStateMachine<TState>(Workload<TState> definition, SkippedTime skipped)
    : StateMachineWrapper<TState>(definition.StateMachine)
{
    /// <summary>A recurring timer never ends, and the cluster may have to apply each one that a skip passes.</summary>
    private const int MaxSkippedTimers = 1_000;

    /// <summary>After these, the search fires timers later and later, so that a tick each second does not hide next week.</summary>
    private const int PunctualTimers = 100;

    /// <summary>A later timer means "never", and would overflow the clocks.</summary>
    private static readonly TimeSpan MaxSkip = TimeSpan.FromDays(50 * 365);

    private readonly System.Collections.Generic.HashSet<Type> appliedTypes = [], comparedTypes = [];
    private readonly SortedDictionary<LogIndex, Outcome> outcomes = [];
    private readonly List<LogPosition> applied = [];
    private TState latestState = definition.StateMachine.InitialState;

    private sealed record Outcome(ICommand<TState> Command, TState State, RaftResult Result, string? ExceptionType);

    /// <summary>The entries for which any node has called <see cref="Apply"/> of this version.</summary>
    public IEnumerable<LogPosition> Applied => applied;

    /// <summary>That of the highest entry that this version has applied.</summary>
    public ApplyContext LatestContext { get; private set; }

    /// <summary>Whether any state has had a timer.</summary>
    public bool HasTimers { get; private set; }

    public IEnumerable<string> NeverApplied => GetCommandTypes().Except(appliedTypes).Select(type => type!.Name);

    public IEnumerable<string> NeverCompared => GetCommandTypes().Except(comparedTypes).Select(type => type!.Name);

    public override RaftTimer<TState>? GetNextTimer(TState state)
    {
        var timer = base.GetNextTimer(state);
        HasTimers |= timer is not null;
        return timer is { } next ? skipped.SubtractFrom(next) : null;
    }

    internal override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        context = skipped.AddTo(context);
        if (context.IsLookahead) return base.Apply(state, command, context);

        applied.Add(new(context.Term, context.Index));
        appliedTypes.Add(command.GetType());
        try
        {
            var (next, result) = base.Apply(state, command, context);
            outcomes[context.Index] = new(command, next, result, null);
            if (context.Index > LatestContext.Index) (latestState, LatestContext) = (next, context);
            return (next, result);
        }
        catch (Exception failure)
        {
            outcomes[context.Index] = new(command, state, default, failure.GetType().Name);
            throw;
        }
    }

    /// <summary>Lets the time pass until a timer with an untested type of command is due, or else a number of timers.</summary>
    public void SkipToTimer(int count)
    {
        var timers = FindComingTimers();
        if (timers is []) return;

        var untested = timers.FindIndex(timer => !comparedTypes.Contains(timer.Command));
        skipped.Skip(timers[untested >= 0 ? untested : Math.Min(count, timers.Count) - 1].Wait);
    }

    /// <summary>Proposes a random command at a node that runs this version.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="node">The node.</param>
    /// <param name="random">Chooses the command.</param>
    /// <param name="number">Different for every command.</param>
    /// <param name="key">Its idempotency key; null for none.</param>
    public Task Propose(SimulatedCluster cluster, NodeId node, SeededRandom random, int number, string? key)
    {
        var target = cluster.GetClient<TState>(node);
        var command = definition.GenerateCommand(random, number, latestState);
        return key is null ? target.ProposeAsync(command) : target.ProposeAsync(command, key);
    }

    /// <summary>Describes the first command that had another outcome in an older version; null if there is none.</summary>
    public string? FindDifference<TOldState>(RecordingStateMachine<TOldState> old)
    {
        foreach (var (index, outcome) in outcomes)
        {
            if (!old.outcomes.Remove(index, out var oldOutcome)) continue;

            comparedTypes.Add(outcome.Command.GetType());
            old.comparedTypes.Add(oldOutcome.Command.GetType());
            var difference = CompareExceptions(oldOutcome.ExceptionType, outcome.ExceptionType)
                ?? CompareStates((old.StateSerializer, oldOutcome.State), (StateSerializer, outcome.State), GetComparedValue);
            if (outcome.ExceptionType is null)
                difference ??= CompareResults((old.ResultSerializer, oldOutcome.Result), (ResultSerializer, outcome.Result));
            if (difference is null) continue;

            var command = CommandText.Format(CommandSerializer, CommandSerializer.ToBytes(outcome.Command));
            return $"after the command {command} at {index}, {difference}";
        }

        return null;
    }

    /// <summary>Returns the timers that would fire if no client sent a command, each with its time from now.</summary>
    private List<(TimeSpan Wait, Type Command)> FindComingTimers()
    {
        var (state, start, wait) = (latestState, LatestContext, TimeSpan.Zero);
        var passed = TimeSpan.Zero;
        var timers = new List<(TimeSpan, Type)>();
        try
        {
            while (timers.Count < MaxSkippedTimers && FindTimers(state, start) is [var (due, command), ..] && due < MaxSkip)
            {
                wait = Durations.Max(wait, due);
                timers.Add((wait, command.GetType()));
                passed = Durations.Max(wait, timers.Count > PunctualTimers && passed < MaxSkip ? 2 * passed : passed);
                var context = start with { ElapsedTime = start.ElapsedTime + passed, WallClock = start.WallClock + passed };
                state = base.Apply(state, command, context with { Index = start.Index + timers.Count, IsLookahead = true }).State;
            }
        }
        catch (Exception)
        {
            // The cluster comes to the same timer, and the versions are compared there.
        }

        return timers;
    }

    /// <summary>Returns the next timer of each clock, the earlier one first.</summary>
    private List<(TimeSpan Wait, ICommand<TState> Command)> FindTimers(TState state, ApplyContext now)
    {
        var next = base.GetNextTimer(state) ?? default;
        var timers = new List<(TimeSpan Wait, ICommand<TState> Command)>();
        if (next.AtElapsedTime is var (due, command)) timers.Add((Durations.Max(due, now.ElapsedTime) - now.ElapsedTime, command));
        if (next.AtWallClock is var (date, atDate)) timers.Add((date - now.WallClock, atDate));
        return [.. timers.OrderBy(timer => timer.Wait)];
    }

    private IEnumerable<Type> GetCommandTypes() => Commands.Kinds.Select(kind => kind.Type);
}
