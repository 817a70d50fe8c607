namespace RxRaft;

/// <summary>The name under which an <see cref="ICommand{TState, TResult}"/> is stored, so that its class can be renamed.</summary>
/// <param name="name">See <see cref="Name"/>.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Struct, Inherited = false)]
public sealed class RaftCommandAttribute(string name) : Attribute
{
    /// <summary>Not empty, and unique in its state machine. Logs and snapshots contain it, so it must never change.</summary>
    public string Name => name;

    /// <summary>Whether the command removes data, and so is accepted at the limit of a state, a log or a disk. By default false.</summary>
    /// <remarks>See <see cref="RaftStateMachine{TState}.FreesMemory"/>.</remarks>
    public bool FreesMemory { get; init; }
}
