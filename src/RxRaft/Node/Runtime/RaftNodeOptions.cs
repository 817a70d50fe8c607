using System.Collections.Generic;
using System.Reactive.Concurrency;

namespace RxRaft;

/// <summary>The options of a node without a host: its id, and the objects that it runs on.</summary>
public sealed record RaftNodeOptions : CommonNodeOptions
{
    /// <summary>The node's own id, from 1. The transport, and the storage if it has an owner, must have the same id.</summary>
    public required NodeId Id { get; init; }

    /// <summary>The connections to the other nodes. The caller disposes it, after the node.</summary>
    public required ITransport Transport { get; init; }

    /// <summary>The node's own storage. The caller disposes it, after the node.</summary>
    public required IStorage Storage { get; init; }

    /// <summary>
    /// The members of the cluster, including this node; required by <see cref="RaftNode.Start"/>. If all of them answer,
    /// have blank storage and list the same members, they can become a new cluster: see <see cref="RaftNode.BootstrapAsync"/>. If some
    /// already belong to a cluster, its leader adds this node, unless it was removed before. The list never removes a member.
    /// </summary>
    public ClusterConfiguration? InitialConfiguration { get; init; }

    /// <summary>
    /// Runs the node's steps. By default the threads that deliver the inputs run them, one at a time. A virtual-time scheduler also
    /// runs the timers, the state machine and the leader's work. In a browser, its only thread runs all of this.
    /// </summary>
    /// <remarks>
    /// A scheduler is virtual if it derives from <see cref="VirtualTimeSchedulerBase{TAbsolute, TRelative}"/>, or offers such a scheduler
    /// as its service <see cref="IStopwatchProvider"/>, as Rx's <c>Catch</c> around one does.
    /// </remarks>
    public IScheduler? Scheduler { get; init; }

    /// <summary>Records every step for a replay; by default none. The caller disposes it, after the node.</summary>
    public Journal? Journal { get; init; }

    internal IReadOnlyList<RaftStateMachine> StateMachines { get; init; } = [];

    /// <summary><see cref="CommonNodeOptions.CheckDeterminism"/> with its default.</summary>
    internal bool IsDeterminismChecked => CheckDeterminism ?? IsDevelopment;

    /// <summary>Whether an empty cluster could be mistaken for lost data, so that only an operator may create one.</summary>
    internal bool RequiresCreation => StateMachines.Count > 0 && !(IsDataDisposable ?? IsDataDisposableByDefault);

    private bool IsDataDisposableByDefault =>
        IsDevelopment || Storage is InMemoryStorage || Time == TimeEnvironment.Virtual
        || "true".Equals(Environment.GetEnvironmentVariable("RXRAFT_DISPOSABLE_DATA"), StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether the environment of the host is Development. Without a host, environment variables name it.</summary>
    internal bool IsDevelopment { get; init; } = "Development".Equals(
        Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT") ?? Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT"),
        StringComparison.OrdinalIgnoreCase);

    /// <summary>A simulation must repeat exactly, even if a console plays it on a real scheduler.</summary>
    internal TimeEnvironment Time => Simulation.IsSimulated ? TimeEnvironment.Virtual : TimeEnvironment.Of(Scheduler);

    /// <summary>What a simulation or a test replaces in the node; by default nothing.</summary>
    internal SimulationHooks Simulation { get; init; } = new();

    /// <summary>What a host adds to the node; null without a host.</summary>
    internal HostHooks? Host { get; init; }
}
