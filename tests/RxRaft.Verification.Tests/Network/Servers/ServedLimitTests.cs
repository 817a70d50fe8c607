using System.Linq;
using Google.Protobuf;
using RxRaft.Wire;

namespace RxRaft.Verification.Network;

/// <summary>Each limit of a node holds exactly, and each of its rare answers is right.</summary>
public sealed class ServedLimitTests
{
    [Fact]
    public void Node_says_whether_its_service_is_paused() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 2).Start();
        var old = cluster.Leader.Node.State;
        cluster.Servers.ForEach(member => member.Kill());
        var restored = NewCluster.Create(old.Log, old.CurrentTerm, new(1), world.Scheduler.Now, drawRandom: world.Sockets.DrawBits);
        var (log, storage) = (restored.Log, new InMemoryStorage());
        var all = new Effect.Persist(restored.CurrentTerm, None, log.Snapshot, log.Base, default, log.EntriesAfter(default), log.Last);
        storage.Persist(all with { Metadata = restored.Metadata }).Subscribe();
        var server = cluster.Servers[0] = new(cluster, 1, at: null, storage);
        cluster.AwaitLeader();
        var client = new ScriptedClient(server);
        world.Check(client.Statuses is [{ Status: { IsReady: false, Leader: 0 } }], "A paused node says so");
        _ = server.Node.Operators.TryEndPause(ClusterPauses.Service);
        world.Await(() => client.Statuses[^1].Status is { IsReady: true, Leader: 1 }, 50, "A node that resumes says so");
    });

    [Fact]
    public void Request_is_served_at_each_limit_and_rejected_beyond_it() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var echo = new RaftQuery<Padded, Padded, Padded>("echo", (_, argument) => argument)
        {
            ArgumentSerializer = Counter.Plain,
            ResultSerializer = Counter.Plain,
        };
        var cluster = new Cluster(world, 1) { Limits = Cluster.UseSmallFrames(world), Queries = [echo] }.Start();
        var client = new ScriptedClient(cluster.Leader);
        var pingInterval = (uint)world.Plan.FrameTimeout / 2;
        var welcome = new Proto.Welcome { Version = 3, Node = 1, MaxFrameBytes = 65_536, PingIntervalMs = pingInterval };
        world.Check(client.Line.Frames[0].Welcome.Equals(welcome), "A Welcome is truthful");
        world.Check(client.Call(client.CreateCommand(39_988)).Value is { Index: 0 }, "A command may have MaxCommandBytes");
        client.CheckRejected(RejectionCause.TooLarge, client.CreateCommand(39_989));
        world.Check(cluster.Leader.Watch.StartedAttempts == 1, "A rejected command is not proposed");
        world.Check(client.Call(Echo(65_396)).Value is not null, "An answer may fill a frame, apart from 128 bytes");
        client.CheckRejected(RejectionCause.QueryFailed, Echo(65_397), Echo(65_496));
        world.Check(client.Encode(Echo(65_496)).Length == 65_536, "A request may fill a frame exactly");

        client.CheckRejected(
            RejectionCause.InvalidRequest,
            Change(command => command.Session = null), Change(command => command.Key = new() { Text = "a", KnownTime = -1 }),
            new() { ClaimStream = new() { Name = "a" } }, new() { ClaimStream = new() { Name = "a", Session = new() } });
        var failed = client.Call(Change(command => command.Command_ = Counter.Encode(Counter.Throws))).Failed;
        world.Check(failed.ExceptionType.Contains("InvalidData") && failed.Message.Contains("meant"), "A failure has its reason");
        world.Check(client.Call(Change(command => command.Key = new() { Text = "a" })).Rejected is null, "The times of a key may be 0");
        var highest = Change(command => command.FirstUnanswered = command.Sequence = long.MaxValue);
        world.Check(client.Call(highest).Rejected is null, "A sequence may be 2^63 - 1");
        var newer = Change(command => (command.FeatureLevel, command.Command_) = (2, ByteString.Empty));
        client.CheckRejected(RejectionCause.UnsupportedFeatureLevel, newer);
        var reason = client.Call(new() { Read = new() { Name = "odd\n" } }).Rejected.Reason;
        world.Check(reason.Contains("odd?"), "Received text is safe to log");

        var observation = new Request { Observe = new() };
        var replies = client.Send(observation, observation);
        world.Run(50);
        world.Check(replies.Count(reply => reply.Rejected?.Cause == (int)RejectionCause.InvalidRequest) == 1, "An id is used once");
        client.Send(Echo(65_497));
        world.Await(() => client.Line.HasEnded, 50, "A frame that is too long ends the connection");

        Request Echo(int padding) => new() { Read = ScriptedClient.CreateQuery(echo, 1, padding) };

        Request Change(Action<Wire.Command> change)
        {
            var request = client.CreateCommand();
            change(request.Command);
            return request;
        }
    });

    [Fact]
    public void Each_request_returns_the_credits_that_it_has_cost() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var cluster = new Cluster(world, 1).Start();
        var (server, client) = (cluster.Leader, new ScriptedClient(cluster.Leader));
        client.Send(new() { Read = new() }, new() { Read = new() }, new() { Observe = new() });
        world.Run(50);
        world.Check(server.Watch.ReadLatency.Collect()?.Count == 3, "Each read is measured");

        Request[] others = [new() { Ping = new() }, new() { ReadStale = new() }, new() { Id = 1, Credit = 1 }];
        foreach (var other in others)
        {
            var applied = cluster.Order.Count;
            client.Send(client.CreateCommand(), other);
            world.Await(() => cluster.Order.Count > applied, world.Plan.RoundTrip, "A command starts at once, whatever follows it");
        }

        var ofOther = client.CreateCommand();
        ofOther.Command.Session.Id = SessionId.Create(machineNumber: 1, new(ofOther.Command.Session.Id)).Value;
        world.Check(client.Call(ofOther).SessionExpired is not null, "A command needs a session of its own state machine");

        var (feed, foreign) = (new Request { Subscribe = new() { Credit = 9 } }, client.CreateCommand());
        foreign.Command.Session.ClusterIdentity++;
        client.Send(feed, feed, foreign, new(), new() { ReadStale = new() }, new() { Command = new() }, client.CreateCommand(40_000));
        for (var round = 0; round < 2; round++)
        {
            world.Run(100);
            var before = server.Watch.StartedAttempts;
            server.Applying.Pause(TimeSpan.FromMilliseconds(world.Plan.FrameTimeout - 500));
            client.Send(CreateCommand(16_383), CreateCommand(16_384));
            world.Run(50);
            var reads = Enumerable.Range(0, 1_084).Select(_ => new Request { Read = new() });
            var last = client.Send([.. reads, client.CreateCommand(), client.CreateCommand()]);
            world.Run(200);
            world.CheckRange(server.Watch.StartedAttempts - before, 3, 3, "Each request returns the credits that it has cost");
            world.Await(() => last.Count == 1, world.Plan.FrameTimeout, "Reading resumes when credits return");
        }

        Request CreateCommand(int frameBytes) =>
            client.CreateCommand(16_000 + frameBytes - client.Encode(client.CreateCommand(16_000)).Length);
    });

    [Fact]
    public void Statuses_are_sent_only_when_needed_and_do_not_pile_up() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 1).Start();
        var client = new ScriptedClient(cluster.Leader);
        cluster.Propose(3);
        world.Run(20);
        world.Check(client.Statuses.Count == 1, "A node sends no needless status");
        foreach (var part in client.Encode(client.CreateCommand(1_000)).Chunk(10).Take(100))
        {
            client.Line.Send(part);
            world.Run(11);
        }

        world.CheckRange(client.Statuses.Count, 16, 22, "A node sends statuses while a long request arrives");
        (client.Line.IsReading, world.Sockets.BufferBytes) = (false, 20);
        world.Run(1_000, 50, () => client.Line.Send([0]));
        client.Statuses.Clear();
        (client.Line.IsReading, world.Sockets.BufferBytes) = (true, world.Plan.BufferBytes);
        world.Run(50);
        world.CheckRange(client.Statuses.Count, 1, 4, "Statuses do not pile up");
    });

    [Fact]
    public void Operators_see_the_versions_of_the_clients() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 1).Start();
        var client = new ScriptedClient(cluster.Leader);
        var versions = new Counter((_, _) => { }) { MinLevel = 2, MaxLevel = 3 };
        _ = new CounterClient(world, 20, [1], version: versions);
        var odd = new Proto.ClientVersion { Application = "é ~!", LibraryVersion = "1\t", MinFeatureLevel = -1, MaxFeatureLevel = -1 };
        foreach (var version in new[] { odd, odd, null })
            Line.Greet(client.Host, cluster.Leader, hello => (hello.IsClient, hello.ClientVersion) = (true, version));
        world.Run(50);
        var clients = cluster.Leader.Transport.Clients;
        var shipped = new ClientVersion(ProgramVersion.Application, ProgramVersion.OfApplication, ProgramVersion.OfLibrary, 2, 3)
        {
            ReadsExactJson = true,
        };
        var counts = clients.CountVersions();
        world.Check(counts[shipped] == 1 && counts[new("é_~!", "unknown", "1_", 0, 0)] == 2, "Operators see the versions");
        world.Check(
            counts[ClientVersion.Unknown] == 1 && clients.FindRejection(StateMachineLevel.Main, shipped) is not null,
            "Operators see the versions");
    });

    [Fact]
    public void Node_serves_only_at_its_own_transport() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 1).Start();
        world.HasBadInput = true;
        var node = cluster.Leader.Node;
        var other = new Peer(world, 5, []).Transport;
        world.Check(Outcomes.Throws<ArgumentException>(() => node.ServeClients(other)), "A node serves only at its own transport");
    });

    [Fact]
    public void Old_client_is_served_until_the_level_rises() => Script.Play(world =>
    {
        var (oldNode, required) = (1UL, world.Pick(1, 2, 2));
        var cluster = new Cluster(world, 2) { StartNode = StartNode }.Start();
        var (old, current) = (new ScriptedClient(cluster.Servers[1], 1, 1), new ScriptedClient(cluster.Servers[1], 1, 2));
        var (declared, needed) = (current.CreateCommand(), current.CreateCommand());
        (declared.Command.FeatureLevel, needed.Command.Command_) = (2, Counter.Encode(Counter.NeedsLevel2));
        current.CheckRejected(RejectionCause.UnsupportedFeatureLevel, declared, needed);
        var (values, feed) = (old.Send(new Request { Observe = new() }), old.Send(new Request { Subscribe = new() { Credit = 99 } }));
        var upgraded = current.Send(new Request { Subscribe = new() { Credit = 99 } });
        world.Run(100);
        world.Check(values is [{ Value: not null }], "An old client is served until the level rises");

        oldNode = 0;
        cluster.Servers[0].Kill();
        cluster.Restart(cluster.Servers[0]);
        world.Run(6_000, 1_000, () => System.Array.ForEach([old, current], client => client.Call(new() { Ping = new() })));
        world.Check(current.Call(new(needed) { Id = 0 }).Value is not null, "The feature level rises");
        world.Run(100);
        foreach (var replies in new[] { values, feed })
            world.Check(replies[^1].Rejected is not null == (required == 2), "A new level ends the subscriptions of old clients");
        world.Check(upgraded.All(reply => reply.Fragment is not null), "A new level keeps the feeds of other clients");
        world.Check(upgraded.Any(reply => reply.Fragment.Message?.Reset == 3), "A new level is a reset");
        if (required == 2)
            old.CheckRejected(RejectionCause.ClientTooOld, new() { Subscribe = new() }, new() { Read = new() { Name = "?" } });

        (oldNode, world.HasBadInput) = (1, true);
        cluster.Servers[0].Kill();
        cluster.Restart(cluster.Servers[0]);
        world.Run(3_000);
        var stuck = new ScriptedClient(cluster.Servers[0]);
        world.Check(!stuck.Statuses[^1].Status.IsReady, "A node that cannot apply says so");
        Request[] requests = [new(declared) { Id = 0 }, current.CreateCommand(), new() { Read = new() }];
        world.Check(requests.All(request => stuck.Call(request).HasRetry), "A node that cannot apply leaves requests to the others");

        RaftNode StartNode(TcpTransport transport, RaftNodeOptions options)
        {
            var next = new Counter((_, _) => { }) { MaxLevel = 3, MinClientLevel = required };
            var node = RaftNode.Run(options, options.Id.Value == oldNode ? Counter.Plain : next);
            node.ServeClients(transport);
            return node;
        }
    });

    /// <summary>A node that has yet to learn the identity of its cluster must not take a session for a foreign one.</summary>
    [Fact]
    public void Node_that_cannot_know_an_answer_does_not_guess_it() => Script.Play(world =>
    {
        world.Options = world.Options with { FrameTimeout = TimeSpan.FromSeconds(30) };
        var cluster = new Cluster(world, 1).Start();
        var (client, joiner) = (new ScriptedClient(cluster.Leader), new Server(cluster, 2, at: null, new InMemoryStorage()));
        var early = new ScriptedClient(joiner);
        Request[] requests =
            [client.CreateCommand(), new() { ClaimStream = new() { Name = "a", Session = client.Session } }, new() { OpenSession = new() }];
        world.Check(requests.All(request => early.Call(request).HasRetry), "Without a leader, requests are to be repeated");
        joiner.Stop();

        cluster.Leader.Applying.Pause(TimeSpan.FromSeconds(13));
        client.Send(client.CreateCommand());
        world.Run(20);
        var foreign = client.CreateCommand();
        foreign.Command.Session.ClusterIdentity++;
        var waiting = requests[1..].Select(request => client.Send(new Request(request) { Id = 0 })).ToList();
        var observed = client.Send(new Request { Observe = new() });
        world.Check(client.Call(foreign, 11_500).HasRetry, "A command that was not proposed has had no effect");
        world.Await(() => waiting.All(replies => replies.Count == 1), 500, "An attempt ends at its deadline");
        world.Await(() => observed.Count > 0, 500, "An attempt ends at its deadline");
        world.Check(observed is [{ HasUnknown: true }], "An observation whose read has timed out gets no stale value");
    });
}
