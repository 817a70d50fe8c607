using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Checks what clients were told about their commands and streams against the calls of the state machine that it wraps.</summary>
/// <remarks>It recognizes a command by its bytes. So it skips commands that a workload has generated twice, or a timer has.</remarks>
internal sealed class AppliedCommandCheck<TState>(RaftStateMachine<TState> stateMachine) : StateMachineWrapper<TState>(stateMachine)
{
    private readonly Dictionary<LogIndex, ICommand<TState>> applied = [];       // by any node
    private readonly Dictionary<LogIndex, object?> results = [];
    private readonly Dictionary<LogIndex, string?> stackTraces = [];
    private readonly SortedDictionary<LogIndex, ApplyContext> contexts = [];
    private readonly System.Collections.Generic.HashSet<string> timerCommands = [];
    private readonly List<ICommand<TState>> proposed = [];
    private readonly List<(ICommand<TState>[] Commands, int Certain, int Possible)> streams = [];
    private readonly List<(ICommand<TState> Command, bool IsCertain, bool IsPossible)> requests = [];

    /// <summary>The commands that any node has applied without an exception.</summary>
    public IReadOnlyDictionary<LogIndex, ICommand<TState>> Applied => applied;

    /// <summary>The same commands in their order, each with its context.</summary>
    public IEnumerable<(ICommand<TState> Command, ApplyContext Context)> Log => contexts.Select(entry => (applied[entry.Key], entry.Value));

    internal override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        if (context.IsLookahead) return base.Apply(state, command, context);

        // The check of determinism repeats the call, with other orders of items and of strings.
        try
        {
            var result = base.Apply(state, command, context);
            applied.TryAdd(context.Index, command);
            results.TryAdd(context.Index, result.Result.Value);
            contexts.TryAdd(context.Index, context);
            return result;
        }
        catch (Exception failure)
        {
            stackTraces.TryAdd(context.Index, failure.StackTrace);
            throw;
        }
    }

    /// <summary>Returns where the command at an index has thrown, without the frames of the node; null if it has not.</summary>
    public string? FindStackTrace(LogIndex index) => stackTraces.GetValueOrDefault(index);

    /// <remarks>The command of each timer that fires comes from here.</remarks>
    public override RaftTimer<TState>? GetNextTimer(TState state)
    {
        var next = base.GetNextTimer(state);
        if (next?.AtElapsedTime is var (_, afterDuration)) AddTimer(afterDuration);
        if (next?.AtWallClock is var (_, atDate)) AddTimer(atDate);
        return next;
    }

    /// <summary>Checks a history against the order of the log.</summary>
    /// <remarks>
    /// If that check fails, a search of all orders follows, which explains the failure better but can take minutes. It runs only if the
    /// workload has a model and no timer has fired.
    /// </remarks>
    public LinearizabilityResult<ICommand<TState>, object?> CheckLinearizability(
        History<ICommand<TState>, object?> history, Workload<TState> definition)
    {
        var result = new LogOrderCheck<TState>(definition, this).Check(history);
        if (result is LinearizabilityResult<ICommand<TState>, object?>.Linearizable) return result;
        if (definition.Model is not { } model || timerCommands.Count > 0) return result;

        var searched = LinearizabilityChecker.Check(RemoveUnapplied(history), new WorkloadModel<TState>(model));
        return searched is LinearizabilityResult<ICommand<TState>, object?>.Undecided ? result : searched;
    }

    /// <summary>Records the command of a timer, which may be applied any number of times.</summary>
    public void AddTimer(ICommand<TState> command) => timerCommands.Add(GetAppliedBytes(command));

    /// <summary>Describes a command that no timer has, and that was applied more often than requested; null if there is none.</summary>
    public string? FindUnrequested(History<ICommand<TState>, object?> history)
    {
        var requested = history.Operations.ToLookup(operation => GetBytes(operation.Command));
        return applied.Values.GroupBy(GetAppliedBytes)
            .Where(same => !timerCommands.Contains(same.Key) && same.Count() > requested[same.Key].Count())
            .Select(same => TextFormat.Invariant($"{same.First()}: applied {same.Count()} times, requested {requested[same.Key].Count()}"))
            .FirstOrDefault();
    }

    /// <summary>Whether a command with this result is the one that was applied at an index. Compares by value.</summary>
    public bool WasApplied(LogIndex index, ICommand<TState> command, object? result) =>
        applied.TryGetValue(index, out var actual) && AreEqual(actual, command) && AreEqual(results[index], result);

    /// <summary>Records a command of any client.</summary>
    public void AddCommand(ICommand<TState> command) => proposed.Add(command);

    /// <summary>Records a stream that has ended.</summary>
    /// <param name="commands">Its commands, in their order.</param>
    /// <param name="certain">The number of results that it has delivered.</param>
    /// <param name="possible">The highest number of commands that it says may have been applied.</param>
    public void AddStream(ICommand<TState>[] commands, int certain, int possible) => streams.Add((commands, certain, possible));

    /// <summary>Records a request that has ended, with all its repetitions.</summary>
    /// <param name="command">Its command.</param>
    /// <param name="isCertain">Whether its client was told that it was applied.</param>
    /// <param name="isPossible">False if its client was told that it had no effect.</param>
    public void AddRequest(ICommand<TState> command, bool isCertain, bool isPossible) => requests.Add((command, isCertain, isPossible));

    /// <summary>Removes as many operations with an unknown outcome as no node has applied. The real order stays a valid one.</summary>
    /// <remarks>
    /// The search for an order would try all subsets of them. Of equal commands the earliest stay, because they can replace the later ones.
    /// </remarks>
    private History<ICommand<TState>, object?> RemoveUnapplied(History<ICommand<TState>, object?> history)
    {
        var (appliedCounts, unapplied) = (applied.Values.CountBy(GetAppliedBytes).ToDictionary(), Set<int>());
        foreach (var same in history.Operations.GroupBy(operation => GetBytes(operation.Command)))
        {
            var unknown = same.Where(operation => operation.Outcome is OperationOutcome<object?>.Unknown).ToList();
            var unansweredCount = appliedCounts.GetValueOrDefault(same.Key) - (same.Count() - unknown.Count);
            unapplied = unapplied.AddRange(unknown.Skip(unansweredCount).Select(operation => operation.InvocationIndex));
        }

        var (result, invocations) = (History<ICommand<TState>, object?>.Empty, new Dictionary<int, int>());
        foreach (var (index, clientEvent) in history.Events.AsEnumerable().Index())
        {
            if (clientEvent is HistoryEvent<ICommand<TState>, object?>.Invoked) invocations[clientEvent.Client] = index;
            if (!unapplied.Contains(invocations[clientEvent.Client])) result = result.Add(clientEvent);
        }

        return result;
    }

    /// <summary>Returns a failure if a request was applied twice, or its outcome was not true.</summary>
    public Option<SimulationFailure> FindFalseOutcome()
    {
        var (copies, indexes) = CreateLookups();
        foreach (var (command, isCertain, isPossible) in requests)
        {
            var bytes = GetBytes(command);
            var problem = indexes[bytes].Count() switch
            {
                _ when copies[bytes].Count() != 1 || timerCommands.Contains(bytes) => null,
                0 when isCertain => "was answered, but never applied",
                1 when !isPossible => "was applied, although its client was told that it had no effect",
                > 1 => "was applied more than once",
                _ => null,
            };
            if (problem is not null)
                return new SimulationFailure(
                    SimulationFailure.RequestOutcome, $"{command} {problem}: [{string.Join(", ", indexes[bytes])}]");
        }

        return None;
    }

    /// <summary>Returns a failure unless the applied commands of each stream are its first ones, in order, each once.</summary>
    public Option<SimulationFailure> FindDisorder()
    {
        if (streams.Count == 0) return None;

        var (copies, indexes) = CreateLookups();
        foreach (var (commands, certain, possible) in streams)
        {
            var found = commands.Select(GetBytes).Index()
                .Where(command => copies[command.Item].Count() == 1 && !timerCommands.Contains(command.Item))
                .Select(command => (Number: command.Index, Indexes: indexes[command.Item].ToArray())).ToArray();
            if (FindProblem(found, certain, possible) is not { } problem) continue;

            var places = found.Select(command => $"{commands[command.Number]} at [{string.Join(", ", command.Indexes)}]");
            return new SimulationFailure(SimulationFailure.CommandOrder, $"{problem}: {string.Join("; ", places)}");
        }

        return None;
    }

    private static bool AreEqual<T>(T first, T second) => ValueComparer<T>.Default.Equals(first, second);

    private static string? FindProblem((int Number, LogIndex[] Indexes)[] commands, int certain, int possible)
    {
        var prefix = commands.TakeWhile(command => command.Indexes.Length > 0).ToArray();
        var (rest, indexes) = (commands[prefix.Length..], prefix.Select(command => command.Indexes[0]).ToArray());
        if (commands.Any(command => command.Indexes.Length > 1)) return "a command of a stream was applied twice";
        if (rest.Any(command => command.Indexes.Length > 0)) return "a command of a stream was applied behind a gap";
        if (!indexes.SequenceEqual(indexes.Order())) return "the commands of a stream were applied in another order";
        if (rest.Any(command => command.Number < certain)) return "a stream delivered a result for a command that was not applied";
        return prefix.Any(command => command.Number >= possible) ? "a command was applied although its stream has excluded that" : null;
    }

    private (ILookup<string, ICommand<TState>> Copies, ILookup<string, LogIndex> Indexes) CreateLookups() =>
        (proposed.ToLookup(GetBytes), applied.ToLookup(entry => GetAppliedBytes(entry.Value), entry => entry.Key));

    /// <summary>A node gets a copy of the command, whose bytes may differ: for example in the order of a hash collection.</summary>
    public string GetBytes(ICommand<TState> command) => GetAppliedBytes(CommandSerializer.Deserialize(CommandSerializer.ToBytes(command)));

    public string GetAppliedBytes(ICommand<TState> command) => Convert.ToBase64String(CommandSerializer.ToBytes(command).Span);
}
