using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>Runs an application around each node of one cluster. RxRaft.Hosting.Testing implements it with .NET hosts.</summary>
internal interface INodeHosts : IDisposable
{
    /// <summary>Whether all clients are connected and have no request on its way, and no lease is about to expire.</summary>
    bool IsIdle { get; }

    /// <summary>Returns whether the slowest monitor of the applications has had the time to react to the last activity.</summary>
    /// <param name="quietTime">The time since that activity.</param>
    bool IsSettled(TimeSpan quietTime);

    /// <summary>Creates the process for one start of a node. It does not run yet.</summary>
    INodeHost Create(SimulatedNode node);

    /// <summary>Called after a crash that has ended only the process of a node, and not its machine.</summary>
    void OnKilled(NodeId node);

    /// <summary>Called when the wall clock of a node is set to an earlier time.</summary>
    void OnWallClockSetBack();

    /// <summary>Finishes the work that is due at this instant.</summary>
    /// <exception cref="PropertyViolationException">A service has failed, or has left virtual time. Thrown only once.</exception>
    void Settle();
}

/// <summary>An application's process. It calls <see cref="SimulatedNode.StartNode"/> and <see cref="SimulatedNode.OnExited"/>.</summary>
/// <remarks>Disposing it kills it: none of its code runs afterwards.</remarks>
internal interface INodeHost : IDisposable
{
    /// <summary>Returns a scheduler whose actions are part of this process, and die with it.</summary>
    IScheduler Bind(IScheduler scheduler);

    void Start();
}
