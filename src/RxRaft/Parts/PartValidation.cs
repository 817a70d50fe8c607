using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Checks the state machines of a node before it starts.</summary>
/// <param name="outboxes">Those that have a handler; null if none needs one.</param>
internal sealed class PartValidation(NodeId node, IReadOnlyList<HandledOutbox>? outboxes) : IPartVisitor<Unit>
{
    /// <exception cref="ArgumentException">The list has a null, too many parts, or a name twice.</exception>
    public static void ValidateList(IReadOnlyList<RaftPart> parts)
    {
        if (parts is null || parts.Any(part => part is null)) throw new ArgumentException("Parts is null, or contains null");
        if (parts.Count > PartLevel.MaxCount)
            throw new ArgumentException(TextFormat.Invariant($"There are {parts.Count} parts: use at most {PartLevel.MaxCount}"));

        foreach (var part in parts)
        {
            if (parts.Count(other => other.Name == part.Name) > 1)
                throw new ArgumentException($"Two parts have the name '{part.Name}': add each part once, with a name of its own");
        }
    }

    public Unit Visit<TState, TCommand, TResult>(RaftPart<TState, TCommand, TResult> part)
    {
        try
        {
            part.StateMachine.RequireValid();
            new QueryTable<TState, TCommand, TResult>(node, part.StateMachine).Offer(part.Queries);
            if (outboxes is not null) part.StateMachine.RequireOutboxHandlers([.. outboxes.Where(outbox => outbox.Part == part.Name)]);
            return Unit.Default;
        }
        catch (ArgumentException problem) when (part.Name != PartLevel.Main)
        {
            throw new ArgumentException($"The part '{part.Name}' cannot be used. {problem.Message}", problem);
        }
    }
}
