using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>An outbox with any type of items.</summary>
internal interface IOutbox
{
    string Name { get; }
}

/// <summary>An outbox for which the host has a handler.</summary>
/// <param name="State">The state that contains the outbox.</param>
/// <param name="Type">The type of the outbox.</param>
/// <param name="Select">Returns the outbox of a state; null while the state has none.</param>
internal sealed record HandledOutbox(Type State, Type Type, Func<object?, IOutbox?> Select);

/// <summary>Finds the outboxes of a state whose items would wait forever.</summary>
internal static class UnhandledOutboxes
{
    /// <exception cref="ArgumentException">An outbox has no handler; the message names it.</exception>
    public static void RequireOutboxHandlers<TState>(this IStateMachine<TState> stateMachine, IReadOnlyList<HandledOutbox> handled)
    {
        var declared = FindDeclared(typeof(TState));
        if (declared.Count == 0) return;

        var unhandled = FindByName(stateMachine.InitialState, handled).Concat(FindByType(declared, handled));
        if (unhandled.FirstOrDefault() is not var (place, type)) return;

        throw new ArgumentException(
            $"The outbox {place} has no handler, so its items would wait forever: "
                + $"in a host, call AddStateMachine(machine, added => added.AddOutbox<{type.GenericTypeArguments[0].Name}, THandler>(...))",
            nameof(stateMachine));
    }

    private static List<DeclaredPart> FindDeclared(Type state) =>
        DeclaredPart.FindAll(state, "state").FindAll(part => part.Type.IsAssignableTo(typeof(IOutbox)));

    private static IEnumerable<Unhandled> FindByName(object? state, IReadOnlyList<HandledOutbox> handled)
    {
        var names = handled.Select(outbox => outbox.Select(state)?.Name).ToList();
        var visited = new System.Collections.Generic.HashSet<object>(ReferenceEqualityComparer.Instance);
        return Visit(state, "state", level: 0);

        IEnumerable<Unhandled> Visit(object? value, string path, int level)
        {
            // Each handler serves one outbox, even if two have the same name.
            if (value is IOutbox outbox) return names.Remove(outbox.Name) ? [] : [new($"'{outbox.Name}' in {path}", value.GetType())];
            if (value is null || level == DeclaredPart.MaxLevels || !visited.Add(value)) return [];

            var shape = ValueShape.For(value.GetType());
            var items = shape.GetItems?.Invoke(value).Cast<object?>() ?? [];
            return shape.Members.SelectMany(member => Visit(member.Read(value), $"{path}.{member.Name}", level + 1))
                .Concat(items.SelectMany(item => Visit(item, $"{path}[]", level + 1)));
        }
    }

    /// <summary>An outbox that a later command creates has no name yet, so the handlers can only be counted.</summary>
    private static IEnumerable<Unhandled> FindByType(List<DeclaredPart> declared, IReadOnlyList<HandledOutbox> handled) =>
        from parts in declared.GroupBy(part => part.Type)
        let needed = Math.Max(1, parts.Count(part => part.IsFixed))
        where handled.Count(outbox => outbox.Type == parts.Key) < needed
        select new Unhandled($"in {string.Join(" or ", parts.Select(part => part.Path))}", parts.Key);

    private sealed record Unhandled(string Place, Type Type);
}
