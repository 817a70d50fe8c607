using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Checks the parts of a node before it starts, as <see cref="StateMachineValidation"/> checks its main state machine.</summary>
internal sealed class PartValidation(NodeId node) : IPartVisitor<Unit>
{
    /// <exception cref="ArgumentException">A part is wrong; the message names it.</exception>
    public static void Validate(NodeId node, IReadOnlyList<RaftPart> parts)
    {
        if (parts is null || parts.Any(part => part is null)) throw new ArgumentException("Parts is null, or contains null");
        if (parts.Count > PartLevel.MaxCount)
            throw new ArgumentException(TextFormat.Invariant($"There are {parts.Count} parts: use at most {PartLevel.MaxCount}"));

        foreach (var part in parts)
        {
            if (parts.Count(other => other.Name == part.Name) > 1)
                throw new ArgumentException($"Two parts have the name '{part.Name}': add each part once, with a name of its own");
            part.Accept(new PartValidation(node));
        }
    }

    public Unit Visit<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part)
    {
        try
        {
            part.StateMachine.RequireValid(featureLevelLimit: null);
            new LocalQueries<TState, TCommand, TResult>(node).Offer(part.Queries);
            if (UnhandledOutboxes.FindDeclared(typeof(TState)) is [var outbox, ..])
                throw new ArgumentException($"{outbox.Path} is an outbox: move it to the main state machine");
            return Unit.Default;
        }
        catch (ArgumentException problem)
        {
            throw new ArgumentException($"The part '{part.Name}' cannot be used. {problem.Message}", problem);
        }
    }
}
