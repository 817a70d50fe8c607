using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Checks the guarantees of <c>ProposeTo</c> against the calls of the state machine that it wraps.</summary>
/// <remarks>It recognizes a command by its bytes. So it skips commands that a workload has generated more than once.</remarks>
internal sealed class CommandOrderCheck<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> stateMachine)
    : StateMachineWrapper<TState, TCommand, TResult>(stateMachine)
{
    private readonly Dictionary<LogIndex, TCommand> applied = [];       // by any node
    private readonly List<TCommand> proposed = [];
    private readonly List<(TCommand[] Commands, int Certain, int Possible)> streams = [];

    public override (TState State, TResult Result) Apply(TState state, TCommand command, ApplyContext context)
    {
        var result = base.Apply(state, command, context);
        applied[context.Index] = command;
        return result;
    }

    /// <summary>Records a command of any client.</summary>
    public void AddCommand(TCommand command) => proposed.Add(command);

    /// <summary>Records a stream that has ended.</summary>
    /// <param name="commands">Its commands, in their order.</param>
    /// <param name="certain">The number of results that it has delivered.</param>
    /// <param name="possible">The highest number of commands that it says may have been applied.</param>
    public void AddStream(TCommand[] commands, int certain, int possible) => streams.Add((commands, certain, possible));

    /// <summary>Returns a failure unless the applied commands of each stream are its first ones, in order, each once.</summary>
    public Option<SimulationFailure> FindFailure()
    {
        var copies = proposed.ToLookup(GetBytes);
        var indexes = applied.ToLookup(entry => GetBytes(entry.Value), entry => entry.Key);
        foreach (var (commands, certain, possible) in streams)
        {
            var found = commands.Select(GetBytes).Index()
                .Where(command => copies[command.Item].Count() == 1)
                .Select(command => (Number: command.Index, Indexes: indexes[command.Item].ToArray())).ToArray();
            if (FindProblem(found, certain, possible) is not { } problem) continue;

            var places = found.Select(command => $"{commands[command.Number]} at [{string.Join(", ", command.Indexes)}]");
            return new SimulationFailure(SimulationFailure.CommandOrder, $"{problem}: {string.Join("; ", places)}");
        }

        return None;
    }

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

    private string GetBytes(TCommand command) => Convert.ToBase64String(CommandSerializer.ToBytes(command).Span);
}
