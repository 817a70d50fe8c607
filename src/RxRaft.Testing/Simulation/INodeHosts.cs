using System.Reactive.Concurrency;

namespace RxRaft.Testing;

/// <summary>Runs an application around each node of one cluster. RxRaft.Hosting.Testing implements it with .NET hosts.</summary>
internal interface INodeHosts : IDisposable
{
    /// <summary>By how much the wall clock of the applications is ahead of the cluster's scheduler.</summary>
    TimeSpan WallClockOffset { get; }

    /// <summary>Creates the process for one start of a node. It does not run yet.</summary>
    INodeHost Create(SimulatedNode node);

    /// <summary>Called after a crash that has ended only the process of a node, and not its machine.</summary>
    void OnKilled(NodeId node);

    /// <inheritdoc cref="SimulatedCluster.AdvanceWallClock"/>
    void AdvanceWallClock(TimeSpan duration);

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
