using System.Linq;
using RxRaft.Wire;

namespace RxRaft.Verification.Network;

/// <summary>The memory and the time that one client may use at a node.</summary>
public sealed class ServedCreditTests
{
    [Fact]
    public void Request_may_cost_all_credits() => Script.Play(world =>
    {
        (world.Sockets.BufferBytes, world.Sockets.PartialProbability) = (4 << 20, 0);
        world.Options = world.Options with { MaxFrameBytes = 17 << 20, MaxQueuedBytes = 17 << 20 };
        var client = new ScriptedClient(new Cluster(world, 1).Start().Leader);
        var request = new Request { Observe = ScriptedClient.CreateQuery(Counter.Divided, 1, (16 << 20) - 33) };
        world.Check(client.Call(request).Value is not null && request.CalculateSize() == 16 << 20, "A request may cost all credits");
        client.CheckRejected(RejectionCause.TooManySubscribers, new Request { Observe = new() });
    });

    [Fact]
    public void Ended_subscriptions_leave_no_timer_and_no_observation() => Script.Play(world =>
    {
        var server = new Cluster(world, 1).Start().Leader;
        ScriptedClient[] staying = [new(server), new(server)];      // they keep both loops running
        var idle = CountActions();
        for (var i = 0; i < 24; i++)
        {
            var client = new ScriptedClient(server);
            client.Call(new() { Subscribe = new() { Credit = 9 } });
            client.Line.Socket.Dispose();
        }

        CountActions();
        CountActions();
        world.CheckRange(CountActions() - idle, -30, 30, "No timer leaks");

        // This one is cancelled before its first value.
        var observation = new Request { Observe = new() };
        server.Applying.Pause(TimeSpan.FromMilliseconds(100));
        staying[0].Send(new Request { OpenSession = new() });
        world.Run(20);
        var values = staying[0].Send(observation);
        staying[0].Send(new Request { Id = observation.Id, Cancel = new() });
        world.Run(200);
        staying[0].Call(staying[0].CreateCommand());
        world.Run(20);
        world.Check(values.Count == 0, "No observation leaks");

        int CountActions()
        {
            foreach (var client in staying) client.Call(new() { Ping = new() });
            var before = world.Scheduler.ActionCount;
            world.Run(2_000);
            return world.Scheduler.ActionCount - before;
        }
    });

    [Fact]
    public void Node_reads_no_more_than_the_credits_of_a_client_allow() => Script.Play(world =>
    {
        var (cluster, timeout) = (new Cluster(world, 1).Start(), world.Plan.FrameTimeout);
        var (server, client) = (cluster.Leader, new ScriptedClient(cluster.Leader));
        var commands = Enumerable.Range(0, 20).Select(i => client.CreateCommand(i == 0 ? 50_000 : 0)).ToArray();

        // Each of these must return its credit.
        client.Send(
            new() { Observe = new() }, new() { Subscribe = new() { Credit = 9 } }, new() { Ping = new() }, new() { Read = new() },
            new() { Subscribe = new() { Filter = new() } }, new() { Observe = new() { Name = "missing" } });
        world.Run(100);
        var recovers = world.Pick(false, true);
        server.Applying.Pause(TimeSpan.FromMilliseconds(recovers ? 1_500 : timeout + 1_000));
        client.Send(commands[0]);
        world.Run(50);
        var last = client.Send([.. Enumerable.Range(0, 1_074).Select(_ => new Request { Read = new() }), .. commands[1..]]);
        client.Statuses.Clear();
        world.Run(1_000);
        world.CheckRange(server.Watch.StartedAttempts, 11, 11, "A client has 1,088 credits, and 16 KiB cost one more");
        world.CheckRange(client.Statuses.Count, 18, 23, "A node that does not read sends statuses");
        if (recovers) world.Await(() => last is [{ Value: not null }], 500, "Reading resumes when credits return");
        else world.Await(() => client.Line.HasEnded, timeout - 1_000, timeout - 900, "A wait for credits ends after FrameTimeout");
        world.Run(10);
        world.Check(server.Watch.OpenAttempts == 0, "No attempt outlives its connection");
        world.Check(server.Watch.ProposalLatency.Collect()?.Count == server.Watch.StartedAttempts, "Each attempt is measured");
    });

    [Fact]
    public void Slow_return_of_credits_is_no_silence() => Script.Play(world =>
    {
        var server = new Cluster(world, 1) { StatePadding = 8_000 }.Start().Leader;
        var client = new ScriptedClient(server);
        var costly = client.CreateCommand(800_000);
        world.Sockets.BufferBytes = 32_000;
        server.PathTo(client.Host).BytesPerSecond = 70_000;
        client.Send([.. Enumerable.Range(0, 1_094).Select(_ => new Request { ReadStale = new() }), costly]);
        world.Await(() => server.Watch.StartedAttempts == 1, world.Plan.FrameTimeout + 400, 8_000, "Slow progress is no silence");
        world.Run(1_000);
        world.Check(server.Transport.Clients.Count == 1, "The wait for credits is no silence");
    });

    [Fact]
    public void Silent_client_is_closed_after_FrameTimeout() => Script.Play(world =>
    {
        var (server, timeout) = (new Cluster(world, 1).Start().Leader, world.Plan.FrameTimeout);
        var client = new ScriptedClient(server);
        client.Call(new() { Ping = new() });
        client.Statuses.Clear();
        world.Run(timeout + 1_000, world.Draw(200, 900), () => client.Call(new() { Ping = new() }));
        client.Call(new() { Ping = new() });
        world.Check(client.Statuses.Count == 0, "A node sends no needless status");
        world.Await(() => client.Line.HasEnded, timeout - 10, 1.125 * timeout + 10, "A silent client is closed after FrameTimeout");
    });
}
