using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Concurrency;

namespace RxRaft.Tests;

/// <summary>The rules of loops, lookups, listeners and plain sockets. The simulation must keep them as the real ones do.</summary>
public abstract class NetworkContract(bool isSimulated, bool usesSelect = false) : SocketContract(isSimulated, usesTls: false, usesSelect)
{
    private readonly ConcurrentQueue<int> calls = new();

    [Fact]
    public void Loop_runs_work_in_order_and_never_within_the_call()
    {
        Loop.Schedule(() =>
        {
            Loop.Schedule(() => calls.Enqueue(2));
            Loop.Schedule(() => calls.Enqueue(3));
            Loop.Schedule(() => calls.Enqueue(-1)).Dispose();
            Loop.Schedule(() => calls.Enqueue(4));
            calls.Enqueue(1);
        });

        WaitUntil(() => calls.Count >= 4);
        Assert.Equal([1, 2, 3, 4], calls);
    }

    [Fact]
    public void Timer_is_not_early_on_the_clock_that_all_loops_share()
    {
        var (start, delay, other) = (Loop.Time, TimeSpan.FromMilliseconds(5), StartLoop());

        var end = WaitFor<MonotonicTime>(done => other.Schedule(delay, () => done(other.Time)));

        Assert.InRange(end - start, delay, Loop.Time - start);
    }

    [Fact]
    public void Disposed_loop_drops_its_work_and_completes_after_its_last_action()
    {
        var (socket, _) = Connect();

        Loop.Schedule(() =>
        {
            Loop.Schedule(() => calls.Enqueue(-1));
            socket.WhenWritable(Loop, () => calls.Enqueue(-2));
            Loop.Dispose();
            calls.Enqueue(Loop.Completion.IsCompleted ? -3 : 1);
        });

        WaitUntil(() => Loop.Completion.IsCompleted);
        Assert.Equal([1], calls);
    }

    [Fact]
    public void Wait_for_a_ready_socket_ends_once_and_not_within_the_call()
    {
        var (socket, _) = Connect();

        Loop.Schedule(() =>
        {
            socket.WhenWritable(Loop, () => calls.Enqueue(2));
            calls.Enqueue(1);
        });

        WaitUntil(() => calls.Count >= 2);
        WaitForLoop();
        Assert.Equal([1, 2], calls);
    }

    [Fact]
    public void Lookup_returns_the_addresses_of_one_family()
    {
        var name = new DnsEndPoint("localhost", 1, AddressFamily.InterNetwork);

        var found = WaitFor<IPAddress[]>(done => Network.Resolve(name, Loop, done, _ => done([])));

        Assert.Contains(IPAddress.Loopback, found);
        Assert.DoesNotContain(IPAddress.IPv6Loopback, found);
    }

    [Fact]
    public void Accept_returns_nothing_while_no_connection_waits()
    {
        Assert.Null(Listen().Accept());
    }

    [Fact]
    public void Both_ends_know_the_other_host()
    {
        var (dialed, accepted) = Connect();

        Assert.All([dialed, accepted], socket => Assert.Equal(IPAddress.Loopback, socket.RemoteEndPoint.Address));
    }

    [Fact]
    public void Port_is_in_use_until_its_listener_is_closed_although_a_loop_waits_for_it()
    {
        var address = FreePorts.GetEndPoint();
        var listener = Network.Listen(address, backlog: 1);
        listener.WhenReady(Loop, () => { });
        WaitForLoop();
        Assert.Equal(SocketError.AddressAlreadyInUse, Assert.Throws<SocketException>(() => Network.Listen(address, 1)).SocketErrorCode);

        Loop.Schedule(listener.Dispose);
        WaitForLoop();

        Assert.Equal(address, Own(Network.Listen(address, backlog: 1)).LocalEndPoint);
    }

    [Fact]
    public void Port_without_a_listener_refuses()
    {
        var failure = WaitFor<SocketException>(done =>
        {
            try
            {
                Own(Network.Connect(FreePorts.GetEndPoint(), Loop, () => { }, done));
            }
            catch (SocketException atOnce)
            {
                done(atOnce);
            }
        });

        Assert.Equal(SocketError.ConnectionRefused, failure.SocketErrorCode);
    }

    [Fact]
    public void Socket_that_is_closed_while_it_connects_calls_nothing()
    {
        var address = Listen().LocalEndPoint;

        Loop.Schedule(() => Network.Connect(address, Loop, () => calls.Enqueue(1), _ => calls.Enqueue(2)).Dispose());

        WaitForLoop();
        WaitForLoop();
        Assert.Empty(calls);
    }
}

public sealed class RealNetworkContractTests() : NetworkContract(isSimulated: false);

public sealed class SimulatedNetworkContractTests() : NetworkContract(isSimulated: true);

/// <summary>The sockets as all systems but Linux wait for them.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class SelectNetworkContractTests() : NetworkContract(isSimulated: false, usesSelect: true);
