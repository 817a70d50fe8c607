using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reactive.Linq;
using System.Reflection;

namespace RxRaft;

/// <summary>An observer of RxRaft that passes its values on to another one.</summary>
internal interface IObserverWrapper
{
    object Inner { get; }
}

/// <summary>Follows an observer through the operators of Rx, towards its subscriber. Thread-safe.</summary>
/// <remarks>
/// Rx has no API for this, so it reads two private fields, as System.Reactive 7.0.0 names them. Where they are missing it finds nothing,
/// which costs only threads. <c>Monitor.LockContentionCount</c> is no alternative: it cannot tell which observers share a lock.
/// </remarks>
internal static class RxPipeline
{
    private const string ToCombiner = "_parent", ToNext = "_observer";

    /// <summary>Bounds the time for a recursive pipeline, which grows with each subscription.</summary>
    private const int MaxSteps = 100;

    private static readonly ConcurrentDictionary<Type, FieldInfo?> Links = new();

    /// <summary>Returns the last operator with several sources, before any subject or code of the user; null if there is none.</summary>
    /// <returns>The same object for all sources of one subscription to that operator.</returns>
    public static object? FindCombiner(object observer)
    {
        object? current = observer, combiner = null;
        for (var step = 0; step < MaxSteps && current is not null; step++)
        {
            var link = Links.GetOrAdd(current.GetType(), FindLink);
            current = current is IObserverWrapper wrapper ? wrapper.Inner : link?.GetValue(current);
            if (link?.Name == ToCombiner) combiner = current;
        }

        return combiner;
    }

    /// <remarks>If a type has both fields, its parent may be the observable, which all its subscriptions share.</remarks>
    private static FieldInfo? FindLink(Type type) =>
        type.Assembly == typeof(Observable).Assembly ? FindField(type, ToNext) ?? FindField(type, ToCombiner) : null;

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A missing field ends the search")]
    private static FieldInfo? FindField(Type? type, string name) =>
        type is null ? null : type.GetField(name, BindingFlags.Instance | BindingFlags.NonPublic) ?? FindField(type.BaseType, name);
}
