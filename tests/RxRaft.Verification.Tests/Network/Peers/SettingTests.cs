using System.Linq;

namespace RxRaft.Verification.Network;

/// <summary>The defaults, the bounds of the options, and the addresses that a transport may use.</summary>
public sealed class SettingTests
{
    [Fact]
    public void Defaults_are_as_documented_and_wrong_options_are_refused() => Script.Play(world =>
    {
        var documented = world.Plan with
        {
            KeepAlive = 50,
            HandshakeTimeout = 2_000,
            FrameTimeout = 30_000,
            Unresponsive = 10_000,
            MinDelay = 50,
            MaxDelay = 1_000,
        };
        var host = new Host(world, 1);
        var node = new TcpTransportOptions(new(World.ClusterName), new(1), host.Address) { Network = host.Process, AllowPlaintext = true };
        var client = new RaftClientOptions { Cluster = World.ClusterName, Addresses = ["localhost:1"], Network = host.Process };
        world.Check(documented.ToOptions() == new TcpConnectionOptions(), "Defaults are as documented");
        world.Check(node is { MaxQueuedBytes: 16 << 20, MaxConcurrentHandshakes: 64, MaxClients: 1_000 }, "Defaults are as documented");
        world.Check(client is { SilenceTimeout.TotalSeconds: 2, RequestTimeout.TotalSeconds: 10 }, "Defaults are as documented");
        TcpTransportOptions[] wrongNodes =
        [
            node with { AllowPlaintext = false }, node with { MaxFrameBytes = 4_095 }, node with { MaxQueuedBytes = 4_096 },
            node with { MaxClients = 0 }, node with { MaxConcurrentHandshakes = 0 }, node with { KeepAliveInterval = default },
            node with { FrameTimeout = default }, node with { MinReconnectDelay = TimeSpan.FromSeconds(2) },
            node with { NodeId = default }, node with { Listen = World.GetAddress(2) },
        ];
        RaftClientOptions[] wrongClients =
            [client with { Addresses = [] }, client with { Addresses = ["10.0.0.1:1"] }, client with { SilenceTimeout = default }];
        world.HasBadInput = true;
        world.Check(wrongNodes.All(wrong => Try(() => TcpTransport.Start(wrong)).IsFail()), "Wrong options are refused");
        world.Check(wrongClients.All(wrong => Try(() => RaftClient.Connect(wrong, Counter.Plain)).IsFail()), "Wrong options are refused");
        world.Check(host.Process.LoopCount == 0, "No loop leaks");
    });

    [Fact]
    public void At_most_64_attempts_overlap() => Script.Play(world =>
    {
        var host = new Host(world, 1);
        world.Options = new() { KeepAliveInterval = TimeSpan.FromMilliseconds(world.Draw(1, 3)) };
        var eager = new Peer(world, 2, [1]);
        eager.SetCut(host, true);
        world.Run(250);
        world.Check(eager.SocketCount == 64, "At most 64 attempts overlap");
    });

    [Fact]
    public void Transport_dials_only_the_addresses_that_it_may() => Script.Play(world =>
    {
        var (a, other) = (new Peer(world, 1, [2, 3, 4]), new Host(world, 9));
        var routes = NodeMap.From([Route(2, "10.0.0.20:1"), Route(5, "10.0.0.5:1"), Route(6, "0.0.0.0:1")]);
        a.Transport.SetMembers(routes, default);
        Offer(3, 30);                       // configured, and has not moved
        Offer(4, 40, 41);                   // configured, and has moved
        Offer(5, 50, 51);                   // a member
        Offer(7, 70, 71, 72, 73, 74);       // a visitor
        world.Run(1_100);
        var dialed = a.Attempts.Select(attempt => (int)attempt.Target.Address.GetAddressBytes()[3]).Distinct().Order();
        world.Check(dialed.SequenceEqual([2, 3, 4, 5, 40, 41, 70, 71, 72, 73]), "A transport dials only the addresses that it may");
        world.Check(a.CountEvents<TransportEvent.OperationFailed>() == 1, "An unusable address is reported once");
        world.Check(a.CountEvents<TransportEvent.ConnectFailed>() == 10, "A failure is reported once for each address");
        a.Attempts.Clear();
        world.Run(200, 5, () => a.Transport.SetMembers(routes, default));
        world.Check(a.Attempts.Count <= 5 * (200 / world.Plan.KeepAlive + 1), "Unchanged addresses cause no attempt");
        Offer(7, 70, 71, 72, 75);
        world.Await(() => $"{a.Attempts[^1].Target}" == "10.0.0.75:1", 2 * world.Plan.RoundTrip, "A new address is tried at once");

        static (NodeId, MemberRoute) Route(ulong id, string address) => (new(id), new(Seq1(address), MayHaveMoved: false, default));

        void Offer(ulong id, params int[] hosts) => Line.Greet(other, a, hello =>
        {
            hello.From = id;
            hello.Addresses.Add(hosts.Select(host => $"10.0.0.{host}:1"));
        });
    });
}
