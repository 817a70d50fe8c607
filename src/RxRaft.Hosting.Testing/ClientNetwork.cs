using System.Net;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft.Testing;

/// <summary>The sockets over which clients reach the nodes. It follows the links and the latency of the cluster's network.</summary>
/// <remarks>Each node and each client has a machine, under its name. As on TCP, nothing is lost or reordered at random.</remarks>
internal sealed class ClientNetwork
{
    public const int Port = 7000;

    /// <summary>The name in all handshakes. A client may start before any node has read its own from its options.</summary>
    public const string ClusterName = "simulation";

    private readonly SimulatedNetwork links;
    private readonly SimulatedSockets sockets;
    private readonly Dictionary<string, Machine> machines = new(StringComparer.OrdinalIgnoreCase);
    private readonly ClientNetwork first;
    private int machineCount;

    /// <param name="neighbor">The network of another cluster. This one joins it, but its nodes get no names there.</param>
    public ClientNetwork(SimulatedCluster cluster, ClientNetwork? neighbor)
    {
        links = cluster.Network;
        first = neighbor ?? this;
        sockets = neighbor?.sockets ?? new(cluster.ProtocolClock, cluster.Seed);
        foreach (var node in cluster.Nodes) sockets.Names.TryAdd(GetHostName(node), [AddMachine($"{node}", node).Address]);
        links.OnChanged = UpdatePaths;
        cluster.Events.OfType<SimulationEvent.Crashed>().Subscribe(crash => SetPower($"{crash.Node}", isOn: false));
    }

    /// <summary>Returns the TLS for a start of the process with a name. By default null, for plain text.</summary>
    public Func<string, SimulatedTls?> CreateTls { get; set; } = _ => null;

    /// <summary>Whether a request or a reply is on its way.</summary>
    public bool IsBusy => sockets.OpenSockets.Exists(socket => socket.IsSending);

    /// <summary>Returns an address that only the simulation can resolve.</summary>
    public static string GetAddress(NodeId node) => $"{GetHostName(node)}:{Port}";

    /// <summary>Returns whether a name is taken, in any case.</summary>
    public bool Contains(string name) => machines.ContainsKey(name);

    /// <summary>Returns a generator that takes no numbers from those of the nodes.</summary>
    public SeededRandom CreateRandom() => new(sockets.DrawBits());

    /// <summary>Turns a machine on, and starts a process there. A new name is that of a new client.</summary>
    public SocketProcess StartProcess(string name, IScheduler scheduler)
    {
        var machine = machines.GetValueOrDefault(name) ?? AddMachine(name, node: null);
        SetPower(name, isOn: true);
        var process = sockets.StartProcess(machine.Address, scheduler);
        process.SupportsIPv6 = false;
        process.Tls = CreateTls(name);
        return process;
    }

    /// <summary>Lets the host name of a node lead to a node of this network. Open connections stay.</summary>
    public void Resolve(NodeId name, NodeId target) => sockets.Names[GetHostName(name)] = [machines[$"{target}"].Address];

    /// <summary>A machine that is off is silent. One that is on, but has no process, refuses connections.</summary>
    public void SetPower(string name, bool isOn)
    {
        machines[name] = machines[name] with { IsOn = isOn };
        UpdatePaths();
    }

    private static string GetHostName(NodeId node) => $"s{node.Value}.invalid";

    private Machine AddMachine(string name, NodeId? node)
    {
        var number = ++first.machineCount;
        return machines[name] = new(name, new([10, (byte)(number >> 16), (byte)(number >> 8), (byte)number]), node, IsOn: true);
    }

    private void UpdatePaths()
    {
        foreach (var server in machines.Values.Where(machine => machine.Node is not null))
        {
            foreach (var other in machines.Values.Where(machine => machine != server))
            {
                UpdatePath(server, other);
                UpdatePath(other, server);
            }
        }
    }

    private void UpdatePath(Machine from, Machine to)
    {
        var path = sockets.GetPath(from.Address, to.Address);
        var isLinkBlocked = from.Node is { } sender && to.Node is { } receiver && !links.IsLinkUp(sender, receiver);
        path.IsBlocked = isLinkBlocked || IsSilent(from) || IsSilent(to);
        path.Latency = (links.Faults.MinLatency + links.Faults.MaxLatency) / 2;
    }

    private bool IsSilent(Machine machine) =>
        !machine.IsOn || (machine.Node is { } node ? links.IsIsolated(node) : links.IsClientIsolated(machine.Name));

    /// <param name="Node">Null for a client.</param>
    private sealed record Machine(string Name, IPAddress Address, NodeId? Node, bool IsOn);
}
