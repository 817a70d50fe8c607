using Google.Protobuf;

namespace RxRaft.Client;

/// <summary>A function that remote clients can call.</summary>
/// <remarks>
/// Create a <see cref="RemoteQuery{TState, TArgument, TResult}"/>, or a <see cref="RemoteFilter{TState, TCommand, TResult, TArgument}"/>.
/// </remarks>
public abstract class RemoteQuery
{
    private protected RemoteQuery(string name) => Name = name;

    /// <summary>The name that clients send.</summary>
    public string Name { get; }

    internal abstract Type StateType { get; }

    /// <summary>Reads an argument, and returns a function that serializes the result for a state and a MaxFrameBytes.</summary>
    internal abstract Func<object?, int, ByteString> Bind(ReadOnlyMemory<byte> argument);
}

/// <summary>A named function of the state. Nodes and clients share its definition; only the argument and the result are sent.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TArgument">What the client sends. Use a tuple or a record for several values.</typeparam>
/// <typeparam name="TResult">What the client gets.</typeparam>
public sealed class RemoteQuery<TState, TArgument, TResult> : RemoteQuery
{
    private readonly Func<TState, TArgument, TResult> read;

    /// <summary>Defines a query.</summary>
    /// <param name="name">Not empty, and unique among the queries of a node.</param>
    /// <param name="read">
    /// Computes the result. If it throws, the request is rejected. Runs at a node, on a thread of RxRaft. It delays the other queries
    /// of the same client.
    /// </param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public RemoteQuery(string name, Func<TState, TArgument, TResult> read) : base(name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(read);
        this.read = read;
    }

    /// <summary>Converts the argument. By default JSON.</summary>
    public ISerializer<TArgument> ArgumentSerializer { get; init; } = new SystemTextJsonSerializer<TArgument>();

    /// <summary>Converts the result. By default JSON.</summary>
    public ISerializer<TResult> ResultSerializer { get; init; } = new SystemTextJsonSerializer<TResult>();

    internal override Type StateType => typeof(TState);

    internal override Func<object?, int, ByteString> Bind(ReadOnlyMemory<byte> argument)
    {
        var value = ArgumentSerializer.Deserialize(argument);
        return (state, maxFrameBytes) => ResultSerializer.SerializeForFrame(read((TState)state!, value), maxFrameBytes);
    }
}
