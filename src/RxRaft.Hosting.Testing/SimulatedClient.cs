using Microsoft.Extensions.Hosting;

namespace RxRaft.Testing;

/// <summary>
/// A client process of a simulated cluster. The object stays the same through restarts. See <see cref="SimulatedClients"/>.
/// </summary>
public sealed class SimulatedClient
{
    private readonly Action<IHostApplicationBuilder> register;
    private readonly MachineClocks clocks;
    private SimulatedApplication? application;

    internal SimulatedClient(SimulatedHosts hosts, string name, Action<IHostApplicationBuilder> register)
    {
        (Hosts, Name, this.register) = (hosts, name, register);
        clocks = Cluster.CreateClocks(hosts.Network.CreateRandom());
    }

    /// <summary>The name of the client in transcripts and errors.</summary>
    public string Name { get; }

    internal SimulatedHosts Hosts { get; }

    internal bool IsRunning => application is { Process.HasEnded: false };

    internal bool IsPaused => clocks.Pauses.IsPaused;

    internal SimulatedApplication Application =>
        IsRunning ? application! : throw new InvalidOperationException($"{Name} is not running: call cluster.Restart first");

    private SimulatedCluster Cluster => Hosts.Cluster;

    /// <summary>Returns the <see cref="Name"/>.</summary>
    public override string ToString() => Name;

    internal void Start()
    {
        if (IsRunning) throw new InvalidOperationException($"{Name} is already running: call cluster.PowerOff, KillProcess or Stop first");

        Cluster.Skips.NoteActivity();
        application = Hosts.AddApplication(new(Name, Cluster.Nodes, Cluster.Options.Protocol), clocks, Register);
        Publish("started");
        application.Start(onExited: () => End("stopped"), kill: () => End("exited"));
    }

    internal void PowerOff()
    {
        Hosts.Settle();

        // Otherwise the machine would still send the bytes of the dead process when it is on again.
        foreach (var socket in Application.Sockets.OpenSockets) socket.IsBlackHole = true;
        Hosts.Network.SetPower(Name, isOn: false);
        End("crashed");
    }

    internal void Kill()
    {
        Hosts.Settle();
        End("killed");
    }

    internal void Pause(TimeSpan duration)
    {
        Application.Process.Executor.Settle();
        clocks.Pauses.Pause(duration);
        Publish($"paused for {Transcript.FormatTime(duration)}");
    }

    private void End(string description)
    {
        Application.Dispose();
        clocks.Pauses.DiscardDeferredActions();
        Publish(description);
    }

    private void Publish(string description) => Cluster.PublishEvent(new SimulationEvent.ClientChanged(Cluster.Now, Name, description));

    private void Register(IHostApplicationBuilder builder)
    {
        register(builder);
        if (builder.Services.Any(SimulatedApplication.IsNode))
            throw new InvalidOperationException($"{Name} is a client, and can have no node: call AddRaftClient instead of AddRaft");
        if (!builder.Services.Any(SimulatedApplication.IsRemoteClient))
            throw new InvalidOperationException($"The services of {Name} have no client: call AddRaftClient");
    }
}
