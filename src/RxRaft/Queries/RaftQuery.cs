using System.Buffers;
using System.Text.Json;

namespace RxRaft;

/// <summary>A query or a filter: a function with a name, by which remote clients can call it.</summary>
/// <remarks>
/// Create a <see cref="RaftQuery{TState, TResult}"/>, a <see cref="RaftQuery{TState, TArgument, TResult}"/>, or a
/// <see cref="FeedFilter{TState, TCommand, TResult, TArgument}"/>. Pass it to <c>ServeClients</c>, if the nodes call that.
/// </remarks>
public abstract class RaftQuery
{
    /// <summary>Sets the name. Only RxRaft derives from this class directly.</summary>
    protected RaftQuery(string name) => Name = name;

    /// <summary>The name that clients send.</summary>
    public string Name { get; }

    internal abstract Type StateType { get; }

    /// <exception cref="ArgumentException">The argument or the result has no JSON contract.</exception>
    internal abstract void RequireContracts();

    private protected void RequireContract<T>(ISerializer<T> serializer)
    {
        if (JsonSerializer.IsReflectionEnabledByDefault) return;

        if (serializer is SystemTextJsonSerializer<T> json && !json.Options.TryGetTypeInfo(typeof(T), out _))
            throw new ArgumentException(
                $"The query '{Name}' lacks a JSON contract: {TypeNotKeptException.DescribeListing(typeof(T))} "
                + "that is not private, and sets neither UseStringEnumConverter nor GenerationMode.Serialization");
    }

    /// <summary>Returns a number of a state that grows whenever a result may change. Without it, that is assumed of every entry.</summary>
    internal Func<object?, long>? GetRevision { get; init; }

    /// <summary>Returns a function that finds the object in a state from which the result comes; null if that is not known.</summary>
    internal virtual Func<object?, object?>? BindSource(ReadOnlyMemory<byte> argument) => null;

    /// <summary>Reads an argument, and returns a function that writes the result for a state.</summary>
    internal abstract Action<object?, IBufferWriter<byte>> BindWriter(ReadOnlyMemory<byte> argument);
}

/// <summary>A named function of the state. Nodes and clients share its definition; only the argument and the result are sent.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TArgument">What the client sends. Use a tuple or a record for several values.</typeparam>
/// <typeparam name="TResult">What the client gets.</typeparam>
public class RaftQuery<TState, TArgument, TResult> : RaftQuery
{
    private readonly Func<TState, TArgument, TResult> read;

    /// <summary>Defines a query.</summary>
    /// <param name="name">Not empty, and unique among the queries of a node.</param>
    /// <param name="read">
    /// Computes the result. If it throws, the request is rejected. Runs at a node, on a thread of RxRaft. It delays the other queries
    /// of the same client.
    /// </param>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public RaftQuery(string name, Func<TState, TArgument, TResult> read) : base(name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(read);
        this.read = read;
    }

    /// <summary>Converts the argument. By default JSON.</summary>
    public ISerializer<TArgument> ArgumentSerializer { get; init; } =
        new SystemTextJsonSerializer<TArgument>(FallbackContracts.QueryOptions);

    /// <summary>Converts the result. By default JSON.</summary>
    public ISerializer<TResult> ResultSerializer { get; init; } = new SystemTextJsonSerializer<TResult>(FallbackContracts.QueryOptions);

    internal override Type StateType => typeof(TState);

    internal override void RequireContracts()
    {
        RequireContract(ArgumentSerializer);
        RequireContract(ResultSerializer);
    }

    /// <summary>Finds the only object on which a result depends. A new revision then wakes no observer whose object is the same.</summary>
    /// <remarks>It must be quick, must not throw, and must never return to an earlier object.</remarks>
    internal Func<TState, TArgument, object?>? GetSource { get; init; }

    internal override Func<object?, object?>? BindSource(ReadOnlyMemory<byte> argument)
    {
        if (GetSource is null) return null;
        try
        {
            var value = ArgumentSerializer.Deserialize(argument);
            return state => GetSource((TState)state!, value);
        }
        catch (Exception)
        {
            return null;        // the query itself rejects the argument
        }
    }

    internal override Action<object?, IBufferWriter<byte>> BindWriter(ReadOnlyMemory<byte> argument)
    {
        var value = ArgumentSerializer.Deserialize(argument);
        return (state, writer) => ResultSerializer.Serialize(read((TState)state!, value), writer);
    }
}

/// <summary>A named function of the state that has no argument.</summary>
/// <typeparam name="TState">The state of the state machine.</typeparam>
/// <typeparam name="TResult">What the client gets.</typeparam>
public sealed class RaftQuery<TState, TResult> : RaftQuery<TState, Unit, TResult>
{
    /// <inheritdoc cref="RaftQuery{TState, TArgument, TResult}(string, Func{TState, TArgument, TResult})"/>
    public RaftQuery(string name, Func<TState, TResult> read) : base(name, (state, _) => read(state))
    {
        ArgumentNullException.ThrowIfNull(read);
        ArgumentSerializer = new NoArgument();
    }

    private sealed class NoArgument : ISerializer<Unit>
    {
        public void Serialize(Unit value, IBufferWriter<byte> writer) { }

        public Unit Deserialize(ReadOnlyMemory<byte> bytes) =>
            bytes.IsEmpty ? Unit.Default : throw new FormatException("The query has no argument");
    }
}
