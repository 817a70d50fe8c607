using System.Reactive.Linq;

namespace RxRaft.Hosting;

/// <summary>Leader work for hosted services, which are created before the node and so inject an <c>IObservable</c> of it.</summary>
public static class StartedNodeExtensions
{
    /// <summary>Waits until the node has started, and then runs work with <see cref="RaftNode.WhileLeader"/>.</summary>
    /// <param name="startedNode">Emits the node.</param>
    /// <param name="work">
    /// Gets the context with the fencing token (see <see cref="ProtocolOptions.MinTerm"/>), and returns the work. Called outside the node,
    /// for each lease.
    /// </param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    /// <inheritdoc cref="RaftNode.WhileLeader" path="/*[not(self::param)]"/>
    public static IObservable<T> WhileLeader<T>(this IObservable<RaftNode> startedNode, Func<WorkContext, IObservable<T>> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        return startedNode.WhileLeader((_, context) => work(context));
    }

    /// <summary>Waits until the node has started, and then runs work that uses it with <see cref="RaftNode.WhileLeader"/>.</summary>
    /// <typeparam name="TNode">The type of the node.</typeparam>
    /// <typeparam name="T">The values of the work.</typeparam>
    /// <param name="startedNode">Emits the node.</param>
    /// <param name="work">Gets the node and the context, and returns the work. Called outside the node, for each lease.</param>
    /// <exception cref="ArgumentNullException">An argument is null.</exception>
    /// <inheritdoc cref="RaftNode.WhileLeader" path="/*[not(self::param or self::typeparam)]"/>
    public static IObservable<T> WhileLeader<TNode, T>(this IObservable<TNode> startedNode, Func<TNode, WorkContext, IObservable<T>> work)
        where TNode : RaftNode
    {
        ArgumentNullException.ThrowIfNull(startedNode);
        ArgumentNullException.ThrowIfNull(work);
        return startedNode.Take(1).SelectMany(node => node.WhileLeader(context => work(node, context)));
    }
}
