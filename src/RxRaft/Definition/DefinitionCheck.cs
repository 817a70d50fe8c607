using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Checks the state machines of a node before it starts.</summary>
/// <param name="outboxes">Those that have a handler; null if none needs one.</param>
internal sealed class DefinitionCheck(NodeId node, IReadOnlyList<HandledOutbox>? outboxes) : IStateMachineVisitor<Unit>
{
    /// <summary>Checks what a client needs too, and returns the list with the main state machine first.</summary>
    /// <exception cref="ArgumentException">There is a null or an invalid name, too many, or a name or a type of state twice.</exception>
    public static RaftStateMachine[] ToCheckedList(IEnumerable<RaftStateMachine> stateMachines)
    {
        ArgumentNullException.ThrowIfNull(stateMachines);
        var checkedSoFar = new List<RaftStateMachine>();
        foreach (var machine in stateMachines)
        {
            if (FindProblem(machine, checkedSoFar) is { } problem) throw new ArgumentException(problem);
            checkedSoFar.Add(machine);
        }

        return [.. checkedSoFar.OrderBy(machine => machine.ProtocolName != StateMachineLevel.Main)];
    }

    public Unit Visit<TState>(RaftStateMachine<TState> stateMachine)
    {
        try
        {
            stateMachine.RequireValid();
            new QueryTable<TState>(node, stateMachine, stateMachine.Queries).OfferListed();
            if (outboxes is not null) stateMachine.RequireOutboxHandlers([.. outboxes.Where(outbox => outbox.State == typeof(TState))]);
            return Unit.Default;
        }
        catch (ArgumentException problem) when (stateMachine.ProtocolName != StateMachineLevel.Main)
        {
            throw new ArgumentException($"The state machine '{stateMachine.Name}' cannot be used. {problem.Message}", problem);
        }
    }

    private static string? FindProblem(RaftStateMachine? machine, List<RaftStateMachine> others)
    {
        if (machine is null) return "A state machine is null";

        var (type, name) = (machine.ApplicationType.Name, machine.Name);
        if (name is null || !StateMachineLevel.IsValidName(name))
            return TextFormat.Invariant(
                $"{type} has the name '{name}': use 1 to {StateMachineLevel.MaxNameLength} of the characters a-z, 0-9 and '-'");
        if (others.Find(other => other.StateType == machine.StateType) is { } twin)
            return $"{twin.GetType().Name} and {type} both have the state {TypeNotKeptException.FormatName(machine.StateType)}: "
                + "add each state machine once, and give it a type of state of its own";
        if (others.Find(other => other.Name == name) is { } namesake)
            return $"{namesake.GetType().Name} and {type} both have the name '{name}'. Rename the one that has no data yet: "
                + "public override string Name => \"...\";";

        return others.Append(machine).Count(other => other.ProtocolName != StateMachineLevel.Main) > StateMachineLevel.MaxCount
            ? TextFormat.Invariant($"There are too many state machines: use at most {StateMachineLevel.MaxCount} besides 'main'")
            : null;
    }
}
