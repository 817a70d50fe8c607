using Microsoft.Extensions.DependencyInjection;
using RxRaft.Hosting;
using RxRaft.Testing;
using RxRaft.Transport;

namespace RxRaft.TestSupport;

/// <summary>Finds the nodes and clients of tests.</summary>
public static class PlainExtensions
{
    /// <summary>Returns the real node of a host that has started. Applications inject only an <see cref="IRaftNode"/>.</summary>
    public static RaftNode GetNode(this IServiceProvider services) => services.GetRequiredService<RaftHost>().Node;

    public static TcpTransport GetTransport(this IServiceProvider services) =>
        (TcpTransport)services.GetRequiredService<RaftHost>().Resources.Transport;

    /// <summary>Returns a service, or one of the objects that the other methods of this class find in a host.</summary>
    public static T Resolve<T>(this IServiceProvider services) where T : notnull
    {
        var (type, definition) = (typeof(T), typeof(T).IsGenericType ? typeof(T).GetGenericTypeDefinition() : null);
        return (T)(
            type == typeof(RaftNode) ? services.GetNode()
            : type == typeof(TcpTransport) ? services.GetTransport()
            : definition == typeof(PlainNode<,,>) ? Wrap(services.GetNode())
            : definition == typeof(PlainClient<,,>)
                ? Wrap(services.GetRequiredService(typeof(IRaftClient<>).MakeGenericType(type.GenericTypeArguments[0])))
            : services.GetRequiredService(type));

        static object Wrap(object inner) => Activator.CreateInstance(typeof(T), inner)!;
    }

    public static PlainClient<TState, TCommand, TResult> GetPlainClient<TState, TCommand, TResult>(this IServiceProvider services) =>
        new(services.GetRequiredService<IRaftClient<TState>>());

    public static PlainNode<TState, TCommand, TResult> GetPlainNode<TState, TCommand, TResult>(this IServiceProvider services) =>
        new(services.GetNode());

    public static PlainNode<TState, TCommand, TResult> GetPlainNode<TState, TCommand, TResult>(
        this SimulatedCluster cluster, NodeId node) => new(cluster[node]);
}
