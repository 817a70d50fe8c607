using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft.Hosting;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>
/// A node or a client of a <see cref="Swarm"/>. The object stays the same through restarts, and its services can inject it.
/// </summary>
/// <remarks>A supervisor restarts the process one second after it has ended.</remarks>
public sealed class SwarmProcess
{
    internal const string ReadinessCheck = "swarm-readiness";

    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>The supervisor kills a process whose shutdown takes longer. The default <c>ShutdownTimeout</c> of a host is 30 s.</summary>
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(35);

    /// <summary>Just below the default <c>ShutdownTimeout</c>. An application that has changed that is not checked.</summary>
    private static readonly TimeSpan ShutdownLimit = TimeSpan.FromSeconds(27);

    private readonly Fleet fleet;
    private readonly SimulatedClient? client;
    private TimeSpan startedAt;
    private TimeSpan? endedAt = -RestartDelay;
    private TimeSpan? killAt;

    internal SwarmProcess(Fleet fleet, ProcessGroup group, NodeId node) =>
        (this.fleet, Group, Node, Name) = (fleet, group, node, $"{node}");

    internal SwarmProcess(Fleet fleet, ProcessGroup group, string name)
    {
        (this.fleet, Group, Name) = (fleet, group, name);
        client = new(SimulatedHosts.Of(Cluster), name, Register);
    }

    /// <summary>The name of the process in traces, such as <c>S1</c> or <c>client 2</c>.</summary>
    public string Name { get; }

    /// <summary>Whether the process is a node. It is false for a client.</summary>
    public bool IsNode => client is null;

    /// <summary>
    /// Whether the process runs the next release of the application. To test an upgrade, check this in your registration.
    /// </summary>
    public bool HasNextRelease
    {
        get;
        internal set
        {
            field = value;
            if (IsNode) Cluster.SetRelease(Node, value ? 1UL : 0UL);
        }
    }

    /// <summary>How often the process has started, including the start whose services are being registered.</summary>
    public int StartCount { get; private set; }

    /// <summary>Whether the process is running. A process that is paused, starting or shutting down counts as running.</summary>
    public bool IsRunning => client?.IsRunning ?? Cluster.IsRunning(Node);

    /// <summary>Whether no fault affects the process, and the operator has not stopped it. No health check is called.</summary>
    public bool IsHealthy => IsEnabled && !fleet.Incidents.Exists(incident => incident.Affects(this));

    /// <summary>The alarms that its node has at the moment. Empty for a client, and while the node does not run.</summary>
    public IReadOnlyList<Alarm> Alarms => RunningNode is null ? [] : [.. Cluster.GetState(Node).Alarms];

    /// <summary>0 for a client.</summary>
    internal NodeId Node { get; }

    internal ProcessGroup Group { get; }

    /// <summary>False for a node that waits for a change of members.</summary>
    internal bool IsDeployed { get; set; } = true;

    /// <summary>The number of reasons for which the supervisor must not start it.</summary>
    internal int KeepDownCount { get; set; }

    /// <summary>What the operator has set for the next starts; null to keep the option of the application.</summary>
    internal bool HoldUpgrades { get; set; }

    /// <summary>Whether its next starts have a later version of RxRaft.</summary>
    internal bool HasNextLibrary { get; set; }

    /// <summary>By which factor the timeouts for its next starts differ from those in the options of the cluster.</summary>
    internal double TimeoutFactor { get; set; } = 1;

    internal TimeSpan HandshakeTime
    {
        get;
        set
        {
            field = value;
            Application?.Sockets.Tls!.CheckTime = value;
        }
    }

    /// <summary>The exception that stops its current or last host; null if there is none.</summary>
    internal Exception? HostFailure { get; set; }

    /// <summary>Why it has last ended by itself; null if it never has.</summary>
    internal string? LastExit { get; private set; }

    /// <summary>When an exception has last ended it; null if none has.</summary>
    internal TimeSpan? FailedAt { get; private set; }

    internal bool IsEnabled => IsDeployed && KeepDownCount == 0;

    internal bool IsPaused => client?.IsPaused ?? Cluster.IsPaused(Node);

    internal bool IsServing => Application is { IsServing: true };

    internal TimeSpan Uptime => IsRunning ? Cluster.ProtocolTime - startedAt : TimeSpan.Zero;

    /// <summary>Null for a client, and while the node does not run.</summary>
    internal RaftNode? RunningNode => IsNode ? Cluster.FindNode(Node) : null;

    internal SimulatedStorage Storage => Cluster.GetStorage(Node);

    /// <summary>Zero while it runs.</summary>
    internal TimeSpan Downtime => Cluster.ProtocolTime - endedAt ?? TimeSpan.Zero;

    private SimulatedCluster Cluster => fleet.Cluster;

    internal SimulatedApplication? Application =>
        !IsRunning ? null : client?.Application ?? ((SimulatedHost?)Cluster.GetHost(Node))?.Application;

    /// <summary>
    /// Kills the process if it is running. The supervisor restarts it. Code that kills its own process continues until it waits.
    /// </summary>
    public void Kill() => End(Cluster.KillProcess, Cluster.KillProcess);

    /// <summary>Returns the <see cref="Name"/>.</summary>
    public override string ToString() => Name;

    internal bool Has(AlarmKind alarm) => RunningNode is not null && Cluster.GetState(Node).HasAlarm(alarm);

    internal bool Has(Fault fault) =>
        fleet.Incidents.Exists(incident => incident.IsActive && incident.Target == this && incident.Fault == fault);

    internal void Register(IHostApplicationBuilder builder)
    {
        Group.Register(this, builder);
        var services = builder.Services;
        services.AddSingleton(this).AddHealthChecks().AddRaft(ReadinessCheck, HealthStatus.Unhealthy);

        // These logs contain durations in real time, which a seed does not repeat.
        services.AddLogging(logging => logging.AddFilter<SimulatedLog>("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.None));
        if (HoldUpgrades)
            services.PostConfigure<RaftOptions>(options => options.Protocol = options.Protocol with { HoldUpgrades = true });
    }

    /// <summary>Tests a condition with each value of <see cref="HasNextRelease"/>, because not every seed has an upgrade.</summary>
    internal bool HoldsInAnyRelease(Func<SwarmProcess, bool> condition)
    {
        if (condition(this)) return true;

        HasNextRelease = !HasNextRelease;
        var holdsInOther = condition(this);
        HasNextRelease = !HasNextRelease;
        return holdsInOther;
    }

    internal void Supervise()
    {
        if (IsRunning && Cluster.ProtocolTime - (killAt - GracePeriod) > ShutdownLimit) CheckShutdown();
        if (Cluster.ProtocolTime >= killAt) Kill();
        if (IsRunning) return;

        if (endedAt is null && killAt is null)
        {
            LastExit = HostFailure is { } error ? $"{Name} has ended after {RunTrace.Format(error)}" : $"{Name} has ended";
            fleet.Trace.AddDetail(LastExit);
            if (HostFailure is not null) FailedAt = Cluster.ProtocolTime;
        }
        endedAt ??= Cluster.ProtocolTime;
        if (IsEnabled && Cluster.ProtocolTime >= endedAt + RestartDelay) Start();
    }

    /// <summary>Calls its services in a new scope, as soon as it is not paused.</summary>
    /// <returns>Never completes if the process is not running, or ends first.</returns>
    internal Task CallAsync(Func<IServiceProvider, Task> call, WorkId? work = null)
    {
        var started = new TaskCompletionSource<Task>();
        Application?.Post(services => started.SetResult(Application.Work.RunAsync(work, () => CallInScopeAsync(services))));
        return started.Task.Unwrap();

        async Task CallInScopeAsync(IServiceProvider services)
        {
            await using var scope = services.CreateAsyncScope();
            await call(scope.ServiceProvider);
        }
    }

    internal void Stop()
    {
        if (!IsRunning || killAt is not null) return;

        killAt = Cluster.ProtocolTime + GracePeriod;
        Application!.Stop();
    }

    internal void PowerOff() => End(Cluster.PowerOff, Cluster.PowerOff);

    /// <summary>Replaces a current pause, so zero ends it.</summary>
    internal void Pause(TimeSpan duration)
    {
        if (IsRunning) Do(node => Cluster.Pause(node, duration), other => other.Pause(duration));
    }

    internal void ResetConnections()
    {
        foreach (var socket in Application?.Sockets.OpenSockets ?? []) socket.Reset();
    }

    internal void Isolate() => Do(Cluster.Network.IsolateNode, Cluster.Isolate);

    /// <summary>Has no effect while an incident of <see cref="Faults.Isolation"/> lasts.</summary>
    internal void Reconnect()
    {
        if (!Has(Faults.Isolation)) Do(Cluster.Network.ReconnectNode, Cluster.Reconnect);
    }

    /// <summary>A fault of this process or of the application may delay a shutdown. Those of other machines may not.</summary>
    private void CheckShutdown()
    {
        if (Application!.ShutdownTimeout != new HostOptions().ShutdownTimeout) return;

        var isExcused = fleet.Incidents.Exists(incident =>
            incident.OverAt > Cluster.ProtocolTime - GracePeriod && incident.Fault != Faults.Stop
            && (incident.Target == this || incident is { Target: null, Fault.IsProcedure: false }));
        if (!isExcused) fleet.Trace.Fail(RuleKind.Liveness, "a shutdown ends", $"{Name} still runs after {RunTrace.Format(ShutdownLimit)}");
    }

    private void Start()
    {
        startedAt = Cluster.ProtocolTime;
        (endedAt, killAt, HostFailure) = (null, null, null);
        StartCount++;
        Do(Cluster.Restart, Cluster.Restart);
    }

    private void End(Action<NodeId> endNode, Action<SimulatedClient> endClient)
    {
        if (!IsRunning) return;

        endedAt = Cluster.ProtocolTime;
        Do(endNode, endClient);
    }

    private void Do(Action<NodeId> toNode, Action<SimulatedClient> toClient)
    {
        if (client is null) toNode(Node);
        else toClient(client);
    }
}
