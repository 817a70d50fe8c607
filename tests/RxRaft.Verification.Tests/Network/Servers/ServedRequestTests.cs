using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Google.Protobuf;
using RxRaft.Wire;
using Cause = RxRaft.Transport.ConnectionRejectionReason;

namespace RxRaft.Verification.Network;

/// <summary>Whom a node serves, and how it answers right and wrong requests.</summary>
public sealed class ServedRequestTests
{
    [Fact]
    public void Node_without_a_handler_says_whether_it_is_still_starting() => Script.Play(world =>
    {
        var bare = new Peer(world, 5, []);
        bare.Transport.SetMembers(default, default);
        world.Run(4_800);
        world.Check(new ScriptedClient(bare).Line.IsRejected(Cause.NodeStarting) && bare.Events.Count == 0, "A start may take 5 s");
        bare.Transport.SetMembers(default, default);
        world.Run(200);
        world.Check(new ScriptedClient(bare).Line.IsRejected(Cause.ClientNotServed), "A node says that it serves no clients");
        bare.Transport.Clients.IsHandlerPromised = true;
        world.Check(new ScriptedClient(bare).Line.IsRejected(Cause.NodeStarting), "The start of a host may take any time");
    });

    [Fact]
    public void MaxClients_holds_and_clients_that_leave_free_all() => Script.Play(world =>
    {
        world.Options = world.Options with { MaxClients = world.Pick(3, 128, 129), FrameTimeout = TimeSpan.FromMinutes(1) };
        var server = new Cluster(world, 1).Start().Leader;
        var clients = Enumerable.Range(0, world.Options.MaxClients).Select(_ => new ScriptedClient(server)).ToList();
        world.Check(clients.All(client => client.Statuses.Count == 1), "A status follows the Welcome");
        world.Check(new ScriptedClient(server).Line.IsRejected(Cause.TooManyClients), "MaxClients holds");
        world.Check(server.Process.LoopCount == 3, "Each processor has a loop, for any number of clients");
        foreach (var client in clients)
        {
            client.Call(new() { Ping = new() });
            client.Line.Socket.Dispose();
            world.Run(world.Plan.RoundTrip);
        }

        world.Check(server is { Process.LoopCount: 1, Transport.Clients.Count: 0, SocketCount: 0 }, "Clients that leave free all");
        world.Check(new ScriptedClient(server).Statuses.Count == 1, "A free connection slot is used again");
    });

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Node_serves_1000_clients_by_default() => Script.Play(world =>
    {
        world.Options = world.Options with { FrameTimeout = TimeSpan.FromHours(1) };        // scripted clients are silent
        var server = new Cluster(world, 1).Start().Leader;
        var clients = Enumerable.Range(0, 1_000).Select(_ => new ScriptedClient(server)).ToList();
        world.Check(new ScriptedClient(server).Line.IsRejected(Cause.TooManyClients), "MaxClients holds");
        foreach (var client in clients) client.Call(new() { Ping = new() });
        world.Check(server.Transport.Clients.Count == 1_000, "All clients stay connected");
    }, nameof(Node_serves_1000_clients_by_default), new(1, 1));

    [Fact]
    public void Version_of_a_client_is_safe_to_log() => Script.Play(world =>
    {
        var server = new Cluster(world, 1).Start().Leader;
        _ = new ScriptedClient(server);
        world.Check(
            server.Transport.Clients.CountVersions().Single().Key.Application == new string('_', 64), "Received text is safe to log");
    });

    [Fact]
    public void Process_at_its_limit_takes_no_client() => Script.Play(world =>
    {
        var server = new Cluster(world, 1).Start().Leader;
        _ = new ScriptedClient(server);
        server.Process.Shortage = "no thread is left";
        world.Check(new ScriptedClient(server).Line.IsRejected(Cause.TooManyClients), "A process at its limit takes no client");
    });

    [Fact]
    public void Connections_end_with_their_node() => Script.Play(world =>
    {
        var server = new Cluster(world, 1).Start().Leader;
        var client = new ScriptedClient(server);
        server.Node.StopImmediately();
        world.Await(() => client.Line.HasEnded, world.Plan.RoundTrip, "Connections end with their node");
    });

    [Fact]
    public void Wrong_request_is_rejected_and_not_proposed() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var cluster = new Cluster(world, 1) { Limits = Cluster.UseSmallFrames(world) }.Start();
        var client = new ScriptedClient(cluster.Leader);
        client.Line.Send(FrameParser.Encode((Proto.Kind)99, 255));
        client.CheckRejected(
            RejectionCause.InvalidRequest,
            new(), Spoil(command => command.Session.Id = 0), Spoil(command => command.FirstUnanswered = 0),
            Spoil(command => command.FirstUnanswered = command.Sequence + 1), Spoil(command => command.Sequence = 1UL << 63),
            Spoil(command => command.Key = new()), Spoil(command => command.Key = new() { Text = "a", CallAge = -1 }),
            Spoil(command => command.Command_ = ByteString.Empty), new() { Read = new() { Name = "missing" } },
            new() { ReadStale = new() { Name = Counter.Divided.Name } }, new() { ClaimStream = new() { Session = client.Session } },
            new() { Subscribe = new() { Filter = ScriptedClient.CreateQuery(Counter.Divided, 1) } });
        client.CheckRejected(RejectionCause.UnsupportedFeatureLevel, Spoil(command => command.FeatureLevel = 2));
        client.CheckRejected(RejectionCause.TooLarge, client.CreateCommand(40_000));
        client.CheckRejected(RejectionCause.QueryFailed, new Request { Read = ScriptedClient.CreateQuery(Counter.Divided, 0) });
        var foreign = Spoil(command => command.Session.ClusterIdentity++);
        world.Check(client.Call(foreign).SessionExpired is not null, "A session of another cluster has expired");
        client.CheckRejected(
            RejectionCause.SessionExpired, new Request { ClaimStream = new() { Name = "a", Session = foreign.Command.Session } });
        world.Check(cluster.Order.Count == 0 && cluster.Leader.Watch.StartedAttempts == 0, "A rejected command is not proposed");
        world.Check(client.Call(Spoil(command => command.Session.Id = 999)).SessionExpired is not null, "An unknown session has expired");

        Request Spoil(Action<Wire.Command> change)
        {
            var request = client.CreateCommand();
            change(request.Command);
            return request;
        }
    });

    [Fact]
    public void Command_and_session_keep_their_numbers() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 1).Start();
        var client = new ScriptedClient(cluster.Leader);
        var request = client.CreateCommand();
        (request.Command.Sequence, request.Command.FirstUnanswered) = (3, 2);
        request.Command.Key = new() { Text = "a", KnownTime = 3, CallAge = 4 };
        client.Call(request);
        var logged = cluster.Leader.LastCommand;
        world.Check(logged is { FirstUnanswered: 2, Key: { KnownTime.Ticks: 3, CallAge.Ticks: 4 } }, "A command keeps its numbers");
        world.Check(client.Session.LifetimeMs == 3_600_000, "A session has its lifetime");
    });

    [Fact]
    public void Malformed_frame_ends_the_connection_after_the_commands_before_it() => Script.Play(world =>
    {
        world.HasBadInput = true;
        var cluster = new Cluster(world, 1) { Limits = Cluster.UseSmallFrames(world) }.Start();
        var client = new ScriptedClient(cluster.Leader);
        world.Sockets.PartialProbability = 0;
        var malformed = world.Pick(FrameParser.Encode(Proto.Kind.ClientRequest, 255), [.. BitConverter.GetBytes(65_536L), 60, 0, 0, 0]);
        client.Line.Send([.. client.Encode(client.CreateCommand()), .. malformed]);
        world.Await(() => client.Line.HasEnded, world.Plan.RoundTrip, "A malformed frame ends the connection");
        world.Check(cluster.Order.Count == 1, "Commands before a malformed frame do not wait");
        world.Check(cluster.Leader.CountEvents<TransportEvent.Rejected>() == 1, "A rejection is counted once");
    });

    [Fact]
    public void Failure_reaches_its_caller_and_disturbs_nothing_else() => Script.Play(world =>
    {
        (world.HasBadInput, world.UsesTls) = (true, true);
        var cluster = new Cluster(world, 1) { Limits = Cluster.UseSmallFrames(world), StatePadding = 150_000 }.Start();
        var client = new CounterClient(world, 20, [1]);
        var (remote, feed) = (client.Remote, new FeedAudit(cluster, client));
        world.Await(() => feed.IsCurrent, 300, "A state may be larger than a frame");
        Task[] calls =
        [
            remote.ProposeAsync(new(Counter.Throws)), remote.ProposeAsync(new(Counter.HasLongResult)), remote.ReadStateAsync(),
            client.Propose(70_000), remote.ProposeAsync(new(1_000), "key"), remote.ProposeAsync(new(1_000), "key"),
        ];
        world.Run(300);
        world.Check(
            calls[0].GetError() is CommandFailedException && calls[1].GetError() is ResultLostException, "Failures reach the caller");
        world.Check(calls[2].GetError().IsRejection(RejectionCause.QueryFailed), "A long answer fails its query");
        world.Check(calls[3].GetError().IsRejection(RejectionCause.TooLarge), "A long request is not sent");
        world.Check(calls[5].IsCompletedSuccessfully && feed.IsCurrent && client.Changes.Count == 1, "Failures disturb nothing else");
    });

    [Fact]
    public void Named_stream_continues_until_it_is_forgotten() => Script.Play(world =>
    {
        new Cluster(world, 1).Start();
        var remote = new CounterClient(world, 20, [1]).Remote;
        var commands = Enumerable.Range(0, 6).Select(_ => new Padded(world.NextNumber())).ToArray();
        world.Check(RunStream(commands[..3]) == 0 && RunStream(commands) == 2, "A named stream continues at its last command");
        _ = remote.Client.ForgetStreamAsync("import");
        world.Run(100);
        world.Check(RunStream([.. commands[..3].Select(_ => new Padded(world.NextNumber()))]) == 0, "A named stream can be forgotten");

        long RunStream(Padded[] sequence)
        {
            var start = -1L;
            var results = remote.ProposeResumable("import", count =>
            {
                start = count;
                return sequence.Skip((int)count).ToObservable();
            }).Record();
            world.Await(() => results is { IsCompleted: true, Items.Count: 3 }, 300, "A stream completes");
            return start;
        }
    });

    [Fact]
    public void Renewal_keeps_only_the_trusted_clients() => Script.Play(world =>
    {
        world.UsesTls = true;
        var cluster = new Cluster(world, 1).Start();
        var client = new CounterClient(world, 20, [1]);
        world.Await(client.Propose(), 300, "A command completes");
        cluster.Leader.Process.Tls!.Renew(_ => true);
        world.Run(100);
        world.Check(client.Changes.Count == 1, "A renewal keeps the clients");
        cluster.Leader.Process.Tls.Renew(_ => false);
        world.Await(() => client.Node == 0, world.Plan.RoundTrip, "An untrusted client is disconnected");
    });

    [Fact]
    public void Client_is_served_only_at_a_level_that_it_supports() => Script.Play(world =>
    {
        var server = new Cluster(world, 1) { FeatureLevel = 2 }.Start().Leader;
        world.Await(() => server.Node.State.CommittedMetadata.FeatureLevel == 2, 5_000, "The feature level rises");
        var (old, current, future) = (new ScriptedClient(server, 1, 1), new ScriptedClient(server, 2, 2), new ScriptedClient(server, 3, 3));
        old.CheckRejected(RejectionCause.ClientTooOld, [.. CreateQueries(), new() { OpenSession = new() }, current.CreateCommand()]);
        future.CheckRejected(RejectionCause.UnsupportedFeatureLevel, CreateQueries());
        world.Check(old.Call(new() { Ping = new() }).Status is not null, "A client that is too old may ping");
        foreach (var client in new[] { current, new ScriptedClient(server) })
            world.Check(
                CreateQueries().All(query => client.Call(query).Rejected is null), "A client of the right level, or none, is served");
        var call = new CounterClient(world, 20, [1]).Propose();
        world.Await(() => call.GetError().IsRejection(RejectionCause.ClientTooOld), 200, "A client tells its levels");
        var newer = new CounterClient(world, 21, [1], version: new((_, _) => { }) { MaxLevel = 3 });
        world.Await(newer.Remote.ProposeAsync(new(Counter.NeedsLevel2)), 200, "A newer client is served");
        world.Await(newer.Remote.ReadStateAsync(), 200, "A newer client is served");

        static Request[] CreateQueries() =>
            [new() { Read = new() }, new() { ReadStale = new() }, new() { Observe = new() }, new() { Subscribe = new() { Credit = 1 } }];
    });

    [Fact]
    public void Follower_tells_its_true_status_and_answers_only_what_it_can() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 3).Start();
        var (leader, follower) = (cluster.Leader, cluster.Servers.First(server => !server.IsLeader));
        _ = new Peer(world, 7, [follower.Number]);
        var client = new ScriptedClient(follower);
        client.Call(client.CreateCommand());
        var status = client.Call(new() { Ping = new() }).Status;
        world.Check(
            status is { IsReady: true, Members.Count: 3 } && status.Term == leader.Node.State.CurrentTerm.Value, "A status is true");
        follower.Applying.Pause(TimeSpan.FromMilliseconds(100));
        cluster.Propose();
        var (read, observed) = (client.Send(new Request { Read = new() }), client.Send(new Request { Observe = new() }));
        world.Run(250);
        world.Check(read.Concat(observed).Count(reply => reply.Value.Value_ == Counter.Encode(2)) == 2, "Reads are linearizable");
        world.Check(observed is [{ Value.Index: > 0 } only] && only.Value.ClusterIdentity == client.Session.ClusterIdentity, "One value");
        world.Check(client.Call(new() { Ping = new() }).ElapsedTime > 0, "A status has the clock of the cluster");
        follower.Process.IsExhausted = true;
        follower.SocketTo(leader).Reset();
        world.Await(() => client.Statuses[^1].Status.Leader == 0, 150, "A follower that cannot reach its leader says so");
        var doubtful = client.Send(client.CreateCommand());
        cluster.SetIsolated(follower, true);
        world.Run(2 * Cluster.ElectionTimeout + 100);
        var calls = new Request[] { new() { Read = new() }, new() { Observe = new() }, client.CreateCommand() }
            .Select(request => client.Send(request)).ToList();
        world.Check(client.Call(new() { ReadStale = new() }).Value is not null, "A stale read needs no leader");
        world.Run(200);
        world.Check(calls.All(replies => replies is [{ HasRetry: true }]), "Without a leader, requests are to be repeated");
        world.Check(doubtful is [{ HasUnknown: true, ElapsedTime: > 0 }], "A forwarded command may be applied");
        _ = follower.Node.BeginShutdownAsync();
        world.Await(() => !client.Statuses[^1].Status.IsReady, world.Plan.RoundTrip, "A node that shuts down says so");
        follower.Kill();
        cluster.Servers[cluster.Servers.IndexOf(follower)] = follower = new(cluster, follower.Number, at: null, new InMemoryStorage());
        world.Check(new ScriptedClient(follower).Call(new() { ReadStale = new() }).HasRetry, "A node without a state answers no read");
    });

    [Fact]
    public void Ordered_session_keeps_its_order_and_its_stream() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 1).Start();
        var client = new ScriptedClient(cluster.Leader);
        var (first, second) = (client.CreateCommand(), client.CreateCommand());
        var ordered = first.Command.Session = second.Command.Session = OpenOrdered();
        world.Check(client.Call(new() { ClaimStream = new() { Name = "a", Session = ordered } }).HasAppliedCount, "A stream is claimed");
        world.Check(client.Call(second).HasUnknown && client.Call(first).Value is not null, "An ordered session keeps its order");
        var claim = new Request { ClaimStream = new() { Name = "a", Session = OpenOrdered(), Previous = client.Session.Id } };
        world.Check(client.Call(claim).Rejected is not null, "A claim for a session that has lost the stream is rejected");

        Session OpenOrdered() => client.Call(new() { OpenSession = new() { IsOrdered = true } }).Session;
    });

    [Fact]
    public void Busy_node_asks_for_a_repetition() => Script.Play(world =>
    {
        var cluster = new Cluster(world, 1) { Limits = new() { MaxPendingReads = 2, MaxPendingProposals = 2 } }.Start();
        var client = new ScriptedClient(cluster.Leader);
        var burst = client.Send([.. Enumerable.Range(0, 30).Select(_ => client.CreateCommand())]);
        world.Run(50);
        world.Check(client.Line.Frames.Skip(1).Any(frame => frame.Reply.HasRetry) && burst.Count == 1, "A busy node asks for a repetition");
    });

    [Fact]
    public void Attempt_ends_at_its_deadline() => Script.Play(world =>
    {
        world.Options = world.Options with { FrameTimeout = TimeSpan.FromSeconds(30) };
        var cluster = new Cluster(world, 1).Start();
        var client = new ScriptedClient(cluster.Leader);
        client.Call(client.CreateCommand());
        cluster.Leader.Applying.Pause(TimeSpan.FromSeconds(12));
        var stuck = client.Send(client.CreateCommand());
        world.Run(20);
        var read = client.Send(new Request { Read = new() });
        world.Await(() => stuck is [{ HasUnknown: true }] && read is [{ Value: null }], 9_900, 11_500, "An attempt ends at its deadline");
    });
}
