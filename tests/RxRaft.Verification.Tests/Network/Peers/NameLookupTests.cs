using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>Names with dead addresses, two families and slow name servers (RFC 8305).</summary>
public sealed class NameLookupTests
{
    private static readonly DnsEndPoint Name = new("peer.test", 7000);
    private static readonly IPAddress First6 = IPAddress.Parse("fd00::1"), Second6 = IPAddress.Parse("fd00::2");

    [Fact]
    public void Dead_address_costs_250_ms_and_the_one_that_has_worked_comes_first() => Script.Play(world =>
    {
        var (a, b, mute, plan) = (new Peer(world, 1, []), new Peer(world, 2, []), new Host(world, 9), world.Plan);
        Line.Listen(mute, _ => { });
        world.Sockets.Names[Name.Host] = [mute.Process.Host, b.Process.Host, First6];
        a.Transport.AddPeer(b.Id, Name);
        world.Await(() => a.Reaches(b), 250, 250 + 2 * plan.Connect, "An address that stalls costs 250 ms, and a refusal nothing");
        world.Run(plan.HandshakeTimeout + 100);
        world.Check(a.SocketCount == 2 && a.CountEvents<TransportEvent.ConnectFailed>() == 0, "Attempts that have lost end silently");
        a.Attempts.Clear();
        a.SocketTo(b).Reset();
        world.Await(() => a.Opened == 2, plan.Connect, "The address that has worked comes first");
        world.Check(a.Attempts.Count == 1, "The address that has worked comes first");
        world.Run(plan.MaxDelay + 100);
        world.Sockets.Names[Name.Host] = [First6];
        b.Process.Kill();
        world.Run(300);
        world.Check(a.Refusals.Count == 0, "Only an address at which the peer has listened shows its end");
        world.Sockets.Names[Name.Host] = [First6, b.Process.Host];
        world.Await(() => a.Refusals.Count == 1, plan.MaxDelay + plan.Connect, "A name is looked up again");

        // Two slow ways lead to one peer, so two handshakes succeed.
        b = new(world, 3, []);
        var relay = new SimulatedRelay(new Host(world, 8).Process, 7000, b.Address);
        relay.HoldAll();
        world.Sockets.Names["both.test"] = [relay.Address.Address, b.Process.Host, mute.Process.Host];
        a.Attempts.Clear();
        a.Transport.AddPeer(b.Id, new DnsEndPoint("both.test", 7000));
        world.Run(500);
        relay.Release();
        world.Run(300);
        world.Check(a.Opened == 3 && b.SocketCount == 2 && b.Events.Count == 2, "A late handshake does not disturb the winner");
        world.Check(!a.Attempts.Any(attempt => attempt.Target.Equals(mute.Address)), "An attempt that has won tries no more addresses");
    });

    [Fact]
    public void Slow_family_delays_the_other_by_50_ms() => Script.Play(world =>
    {
        var (a, b, plan, lookups) = (new Peer(world, 1, []), new Peer(world, 2, []), world.Plan, 0);
        var delay = world.Pick(300, plan.HandshakeTimeout + 300);
        world.Sockets.Names[Name.Host] = [b.Process.Host];
        world.Sockets.GetLookupDelay = name =>
        {
            lookups++;
            return TimeSpan.FromMilliseconds(name.AddressFamily == AddressFamily.InterNetwork ? delay : 60_000);
        };
        var hasBoth = a.Process.SupportsIPv6 = world.Pick(true, true, false);
        a.Transport.AddPeer(b.Id, Name);
        var expected = delay + (hasBoth ? 50 : 0);
        world.Await(
            () => a.Reaches(b), delay == 300 ? expected : delay, expected + plan.Connect, "A slow family delays the other by 50 ms");
        world.Check(lookups == (hasBoth ? 2 : 1), "Attempts share their lookups");
        world.Check(a.CountEvents<TransportEvent.ConnectFailed>() > 0 == delay > 300, "A lookup times out");
    });

    [Fact]
    public void Missing_name_is_asked_for_again_with_a_backoff() => Script.Play(world =>
    {
        var (a, plan, lookups) = (new Peer(world, 1, []), world.Plan, 0);
        world.Sockets.GetLookupDelay = _ =>
        {
            lookups++;
            return TimeSpan.FromMilliseconds(1);
        };
        a.Transport.AddPeer(new(2), Name);
        world.Run(4 * plan.MaxDelay);
        world.CheckRange(lookups, 14, 30, "A missing name is asked for again, with a backoff");
        world.Sockets.Names[Name.Host] = [World.GetAddress(8).Address];
        world.Await(() => a.Attempts.Count > 0, plan.MaxDelay + 5, "A new name is found");
        lookups = 0;
        world.Run(2 * plan.MaxDelay + 300);
        world.Check(lookups == 4, "An answer is used for MaxReconnectDelay");
        var b = new Peer(world, 2, [1]);
        world.Sockets.Names[Name.Host] = [b.Process.Host];
        world.Await(() => a.Reaches(b), 2 * plan.Connect, "A peer that connects is looked up at once");
    });

    [Fact]
    public void Single_attempt_tries_each_address_and_leaves_only_its_result() => Script.Play(world =>
    {
        var (tool, b, timeout) = (new Host(world, 1), new Peer(world, 2, []), world.Draw(800, 1_500));
        var (first4, second4) = (World.GetAddress(8).Address, World.GetAddress(9).Address);
        foreach (var dead in world.Sockets.Names[Name.Host] = [first4, second4, First6, Second6])
            world.Sockets.GetPath(tool.Process.Host, dead).IsBlocked = true;
        var failing = Dial(Name, default);
        world.Await(() => failing.IsCompleted, timeout + 750, timeout + 755, "Each address starts after 250 ms, and has the whole timeout");
        world.Check(
            tool.Attempts.Select(each => each.Target.Address).SequenceEqual([First6, first4, Second6, second4]), "Families alternate");
        world.Check(failing.Exception?.InnerException is ConnectFailedException { Failures.Count: 4 }, "A failure names each address");
        world.Sockets.Names["one.test"] = [World.GetAddress(7).Address, b.Process.Host];
        var rejected = tool.Process.ConnectOnceAsync<ISocket>(
            new DnsEndPoint("one.test", 7000), TimeSpan.FromSeconds(1), dialed => dialed.BeginStep(Links.ConnectStep.Hello), default);
        world.Run(1_100);
        var failures = (rejected.Exception?.InnerException as ConnectFailedException)?.Failures;
        world.Check(failures is { Count: 2, Head.Step: Links.ConnectStep.Hello }, "The failure that got furthest comes first");
        var far = new Peer(world, 3, []);
        tool.PathTo(far).Latency = TimeSpan.FromMilliseconds(200);
        world.Sockets.Names["far.test"] = [far.Process.Host, World.GetAddress(7).Address];
        tool.Attempts.Clear();
        _ = tool.Process.ConnectOnceAsync<ISocket>(new DnsEndPoint("far.test", 7000), TimeSpan.FromSeconds(1), _ => { }, default);
        world.Await(() => tool.Attempts.Count == 2, 450, 460, "Each step of an address has 250 ms");
        world.Run(600);
        using var cancellation = new CancellationTokenSource();
        var cancelled = Dial(Name, cancellation.Token);
        world.Run(world.Draw(0, 600));
        cancellation.Cancel();
        world.Await(() => cancelled.IsCanceled, 1, "Cancellation ends an attempt");
        world.Await(Dial(b.Address, default), world.Plan.RoundTrip, "A running host is reached");
        world.Check(tool.SocketCount == 1 && tool.Process.LoopCount == 0, "An attempt leaves only its result");

        Task<ISocket> Dial(EndPoint address, CancellationToken token) => tool.Process.ConnectOnceAsync<ISocket>(
            address, TimeSpan.FromMilliseconds(timeout), dialed => dialed.Succeed(dialed.Socket), token);
    });
}
