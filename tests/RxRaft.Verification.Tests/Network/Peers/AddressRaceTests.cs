using System.Linq;
using System.Net;
using System.Net.Sockets;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>The order and the times in which the addresses of a name are tried.</summary>
public sealed class AddressRaceTests
{
    private static readonly IPAddress Host6 = IPAddress.Parse("fd00::1");

    [Fact]
    public void Addresses_are_tried_as_in_RFC_8305() => Script.Play(world =>
    {
        var (tool, host4) = (new Host(world, 1), World.GetAddress(8).Address);
        foreach (var dead in world.Sockets.Names["a.test"] = [host4, host4, Host6])
            world.Sockets.GetPath(tool.Process.Host, dead).IsBlocked = true;

        Check(AddressFamily.InterNetwork, 10, 10, (10, host4));
        Check(AddressFamily.InterNetworkV6, 10, 10, (10, Host6));
        Check(AddressFamily.Unspecified, 10, 30, (30, Host6), (280, host4));
        Check(AddressFamily.Unspecified, 10, 100, (60, host4), (310, Host6));
        Check(AddressFamily.Unspecified, 400, 10, (10, Host6), (400, host4));
        world.Check(Dial(default).Says("10.0.0.8:7000: No answer within 0.5 s; TCP handshake with [fd00::1]"), "Failures are sorted");
        Check(AddressFamily.Unspecified, 10, 510, (60, host4));
        world.Check(Dial(default).Says("Lookup of the IPv6"), "A lookup times out");

        // The first address fails while the second one has its head start.
        world.Sockets.RefusalDelay = TimeSpan.FromMilliseconds(300);
        IPAddress[] slow = [World.GetAddress(7).Address, World.GetAddress(6).Address, host4];
        world.Sockets.Names["a.test"] = slow;
        Check(AddressFamily.InterNetwork, 10, 10, (10, slow[0]), (260, slow[1]), (510, host4));
        world.Check(Dial(AddressFamily.InterNetwork)!.Message.Split(';')[0].Contains("10.0.0.6"), "Failures are sorted");

        // Likewise, it accepts the connection and then stalls.
        tool.PathTo(new ScriptedPeer(world, 7)).Latency = TimeSpan.FromMilliseconds(300);
        Check(AddressFamily.InterNetwork, 10, 10, (10, slow[0]), (260, slow[1]), (510, host4));

        void Check(AddressFamily family, int delay4, int delay6, params (int Time, IPAddress Host)[] expected)
        {
            world.Sockets.GetLookupDelay =
                name => TimeSpan.FromMilliseconds(name.AddressFamily == AddressFamily.InterNetwork ? delay4 : delay6);
            var start = world.Now;
            tool.Attempts.Clear();
            Dial(family);
            var actual = tool.Attempts.Select(each => ((int)Math.Round(each.Time - start), each.Target.Address)).ToList();
            world.Check(actual.SequenceEqual(expected), "Addresses are tried as in RFC 8305", string.Join(' ', actual));
        }

        Exception? Dial(AddressFamily family)
        {
            var name = new DnsEndPoint("a.test", 7000, family);
            var call = tool.Process.ConnectOnceAsync<ISocket>(name, TimeSpan.FromMilliseconds(500), _ => { }, default);
            world.Await(() => call.IsCompleted, 1_500, "Attempts time out");
            world.Check(tool.SocketCount == 0, "No socket leaks");
            return call.GetError();
        }
    });

    [Fact]
    public void Family_that_has_worked_waits_for_no_other() => Script.Play(world =>
    {
        var (a, b, plan) = (new Peer(world, 1, []), new ScriptedPeer(world, 2), world.Plan);
        world.Sockets.Names["b.test"] = [b.Process.Host];
        world.Sockets.GetLookupDelay = name => TimeSpan.FromMilliseconds(name.AddressFamily == AddressFamily.InterNetwork ? 1 : 30);
        a.Transport.AddPeer(new(2), new DnsEndPoint("b.test", 7000));
        world.Run(plan.MaxDelay + 200);
        a.Transport.AddPeer(new(2), new DnsEndPoint("b.test", 7000));
        world.Run(50);
        world.Check(a.Closed == 0 && a.Transport.PeerAddresses[new(2)] == "b.test:7000", "An unchanged name keeps its link");
        world.Check(b.Lines[0].Frames[0].Hello.IsTentative, "A Hello to a name is tentative");
        world.Check(a.Events[0] == new TransportEvent.Connected(new(2), ConnectionDirection.Outbound, b.Address, 3), "Events are true");
        a.Attempts.Clear();
        a.SocketTo(b).Reset();
        world.Await(() => a.Attempts.Count == 1, 2, "The family that has worked waits for no other");
    });

    [Fact]
    public void Attempts_that_have_lost_end_silently_and_cause_no_backoff() => Script.Play(world =>
    {
        var (a, b, plan) = (new Peer(world, 1, []), new ScriptedPeer(world, 2) { Welcome = null }, world.Plan);
        var dead = new Host(world, 8);
        a.PathTo(b).IsBlocked = a.PathTo(dead).IsBlocked = true;
        a.Transport.SetMembers(NodeMap.From([(new NodeId(2), new MemberRoute(Seq($"{b.Address}", $"{dead.Address}"), true, []))]), default);
        world.Run(3.5 * plan.KeepAlive);
        a.PathTo(b).IsBlocked = false;
        world.Run(3 * plan.KeepAlive);
        world.Check(a.SocketCount == 3, "A handshake ends the other attempts only at its address");

        // A late rejection on an attempt that has lost must not count.
        b.Lines[0].SendFirst(Proto.Kind.Welcome, new Proto.Welcome { Version = 3 });
        world.Run(50);
        a.SocketTo(b).Reset();
        world.Await(() => b.Lines.Count == 4, 5 * plan.KeepAlive, "Tentative handshakes overlap");
        b.Lines[2].SendFirst(Proto.Kind.Welcome, new Proto.Welcome { Version = 3 });
        world.Run(20);
        world.Check(!b.Lines[1].HasEnded, "A handshake that has lost may finish");
        b.Lines[1].SendFirst(Proto.Kind.Rejection, new Proto.Rejection { Reason = 3 });
        b.Lines[3].SendFirst(Proto.Kind.Welcome, new Proto.Welcome { Version = 3 });
        world.Run(20);
        world.Check(a is { SocketCount: 1, Opened: 2, Transport.Counters.FailedConnectionAttempts: 0 }, "Losers end silently");
        a.Attempts.Clear();
        a.SocketTo(b).Reset();
        world.Await(() => a.Attempts.Count == 1, plan.MinDelay + 0.1, "Losers cause no backoff");
    });

    [Fact]
    public void Failure_is_reported_with_its_cause_unless_it_is_among_the_last_16() => Script.Play(world =>
    {
        world.HasBadInput = true;
        world.Options = world.Options with { MaxReconnectDelay = world.Options.MinReconnectDelay };
        var (a, b, causes) = (new Peer(world, 1, [2]), new ScriptedPeer(world, 2) { Welcome = null }, Enum.GetValues<Cause>());
        for (var i = 0; i < 16; i++)
        {
            var failure = Reject(i)!;
            world.Check(failure.Reason.Is(causes[i % causes.Length]) && failure.RemoteEndPoint.Equals(b.Address), "Events are true");
            world.Check(failure.Detail.EndsWith($"{i}?".PadRight(200, 'x'), StringComparison.Ordinal), "Received text is safe to log");
        }

        world.Check(Reject(0) is null && Reject(16) is not null, "The last 16 failures are remembered");
        world.Check(Reject(1) is null && Reject(0) is not null, "The last 16 failures are remembered");
        world.Check(Answer(Proto.Kind.Pong, new())!.Reason.Is(Cause.NotRaft), "Only a Welcome or a Rejection answers a Hello");
        world.Check(Answer(Proto.Kind.Welcome, new())!.Reason.Is(Cause.NoCommonVersion), "An older version is refused");
        b.Closes = true;
        world.Await(() => $"{a.Events[^1]}".Contains("may require TLS"), 200, "A failure names its likely cause");

        TransportEvent.ConnectFailed? Reject(int i) =>
            Answer(Proto.Kind.Rejection, new() { Reason = (uint)causes[i % causes.Length], Detail = $"{i}\n".PadRight(201, 'x') });

        TransportEvent.ConnectFailed? Answer(Proto.Kind kind, Proto.Rejection message)
        {
            world.Await(() => b.Lines is [.., { HasEnded: false }], 200, "A peer is dialed again");
            var (line, before) = (b.Lines[^1].SendFirst(kind, message), a.Events.Count);
            world.Await(() => line.HasEnded, world.Plan.RoundTrip, "A failed attempt is closed");
            return a.Events.ElementAtOrDefault(before) as TransportEvent.ConnectFailed;
        }
    });
}
