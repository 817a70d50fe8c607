using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;

namespace RxRaft;

/// <summary>Combines views into one, whose results all come from the same state. A combined view can be combined again.</summary>
public static class RaftView
{
    /// <summary>Combines views into one whose value is a tuple of theirs.</summary>
    /// <exception cref="ArgumentNullException">A view is null.</exception>
    public static IRaftView<TState, (T1, T2)> Combine<TState, T1, T2>(IRaftView<TState, T1> first, IRaftView<TState, T2> second)
    {
        ArgumentNullException.ThrowIfNull(first);
        ArgumentNullException.ThrowIfNull(second);
        return Zip(first, second, (one, two) => (one, two));
    }

    /// <inheritdoc cref="Combine{TState, T1, T2}"/>
    public static IRaftView<TState, (T1, T2, T3)> Combine<TState, T1, T2, T3>(
        IRaftView<TState, T1> first, IRaftView<TState, T2> second, IRaftView<TState, T3> third)
    {
        ArgumentNullException.ThrowIfNull(third);
        return Zip(Combine(first, second), third, (others, last) => (others.Item1, others.Item2, last));
    }

    /// <inheritdoc cref="Combine{TState, T1, T2}"/>
    public static IRaftView<TState, (T1, T2, T3, T4)> Combine<TState, T1, T2, T3, T4>(
        IRaftView<TState, T1> first, IRaftView<TState, T2> second, IRaftView<TState, T3> third, IRaftView<TState, T4> fourth)
    {
        ArgumentNullException.ThrowIfNull(fourth);
        return Zip(Combine(first, second, third), fourth, (others, last) => (others.Item1, others.Item2, others.Item3, last));
    }

    /// <summary>Combines views into one whose value is a list of theirs, in the same order. Lists with equal items are equal.</summary>
    /// <param name="views">Any number, also none. They are enumerated once, now.</param>
    /// <exception cref="ArgumentNullException">The sequence or a view is null.</exception>
    public static IRaftView<TState, IReadOnlyList<T>> Combine<TState, T>(IEnumerable<IRaftView<TState, T>> views)
    {
        ArgumentNullException.ThrowIfNull(views);
        var all = views.Select(view => view ?? throw new ArgumentNullException(nameof(views), "A view is null")).ToArray();
        var sizes = System.Array.ConvertAll(all, view => view.Items.Length);
        return new Combined<TState, IReadOnlyList<T>>(
            [.. all.SelectMany(view => view.Items)], state => all.Select(view => view.Evaluate(state)).ToValueList(), Build);

        IReadOnlyList<T> Build(ReadOnlySpan<object?> results)
        {
            var values = new T[all.Length];
            for (var i = 0; i < all.Length; i++)
            {
                values[i] = all[i].Build(results[..sizes[i]]);
                results = results[sizes[i]..];
            }

            return values.ToValueList();
        }
    }

    private static Combined<TState, T> Zip<TState, T1, T2, T>(
        IRaftView<TState, T1> first, IRaftView<TState, T2> second, Func<T1, T2, T> combine)
    {
        var split = first.Items.Length;
        return new(
            [.. first.Items, .. second.Items],
            state => combine(first.Evaluate(state), second.Evaluate(state)),
            results => combine(first.Build(results[..split]), second.Build(results[split..])));
    }

    private sealed class Combined<TState, T>(ImmutableArray<ViewItem> items, Func<TState, T> evaluate, Func<ReadOnlySpan<object?>, T> build)
        : IRaftView<TState, T>
    {
        public ImmutableArray<ViewItem> Items => items;

        public T Evaluate(TState state) => evaluate(state);

        public T Build(ReadOnlySpan<object?> results) => build(results);
    }
}
