using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading;
using System.Threading.Channels;
using System.Threading.Tasks;
using RxRaft.Testing;
using static RxRaft.Client.ServingCluster;
using static RxRaft.Testing.KeyValueCommand;

namespace RxRaft.Client;

[Trait(Category.Name, Category.Integration)]
public sealed class RaftClientTests
{
    private static readonly NodeId S1 = new(1);
    private static readonly RaftQuery<StringMap, string, string?> GetValue = ServingCluster.Get;

    [Fact]
    public async Task Client_that_knows_only_a_follower_finds_the_leader_and_its_successor()
    {
        await using var cluster = new ServingCluster(3) { ConfigureNode = node => node with { ForwardProposals = false } }.StartAll();
        var leader = await cluster.WaitForLeader();
        var follower = cluster.Addresses.First(node => node.Key != leader);
        var client = cluster.Connect(options => options with { Addresses = [$"{follower.Value}"] });

        await client.ProposeAsync(new Put("x", "1"));
        await cluster.Stop(client.GetOwner().CurrentNode!.Value);

        Assert.Equal("1", await client.ProposeAsync(new Put("x", "2")));
        Assert.Equal("2", (await client.ReadStateAsync())["x"]);
    }

    [Fact]
    public async Task Commands_reads_and_observations_stay_correct_while_leaders_stop()
    {
        await using var cluster = new ServingCluster(3).StartAll();
        var (history, clock, gate, isOver) = (History<KeyValueCommand, Option<string>>.Empty, Stopwatch.StartNew(), new Lock(), false);
        var observed = new ConcurrentQueue<string>();
        using var observation = cluster.Connect().Observe(GetValue.For("x")).Subscribe(value => observed.Enqueue(value ?? ""));
        var (clients, appends) = (new[] { cluster.Connect(), cluster.Connect() }, 0);
        var callers = Task.WhenAll(Enumerable.Range(0, 4).Select(caller => Task.Run(async () =>
        {
            for (var i = 0; !Volatile.Read(ref isOver); i++)
            {
                KeyValueCommand command = i % 2 == 0 ? new Append("x", $"{caller}.{i} ") : new KeyValueCommand.Get("x");
                lock (gate) history = history.AddInvocation(caller, command, clock.Elapsed);
                var client = clients[caller % 2];
                var result =
                    command is Append ? await client.ProposeAsync(command) : Optional<string>(await client.ReadAsync(GetValue.For("x")));
                lock (gate) (history, appends) = (history.AddReturn(caller, result, clock.Elapsed), appends + (command is Append ? 1 : 0));
            }
        })));

        for (var round = 0; round < 3; round++)
        {
            var (leader, before) = (await cluster.WaitForLeader(), appends);
            await WaitUntil(() => appends > before + 20 || callers.IsCompleted);
            await cluster.Stop(leader);
            cluster.Start(leader);
        }

        Volatile.Write(ref isOver, true);
        await callers;
        var final = (await clients[0].ReadAsync(GetValue.For("x")))!;
        Assert.Equal(appends, final.Count(character => character == ' '));
        Assert.IsType<LinearizabilityResult<KeyValueCommand, Option<string>>.Linearizable>(
            LinearizabilityChecker.Check(history, KeyValueModel.Instance));
        await WaitUntil(() => observed.LastOrDefault() == final);
        Assert.Equal(observed.Select(value => value.Length).Order().Distinct(), observed.Select(value => value.Length));
    }

    [Fact]
    public async Task Named_stream_continues_exactly_at_another_client_until_it_is_forgotten()
    {
        await using var cluster = new ServingCluster(3).StartAll();
        var (first, second) = (cluster.Connect(), cluster.Connect());
        var commands = Enumerable.Range(0, 3_000).Select(KeyValueCommand (number) => new Append("x", $"{number % 7}"));

        await first.ProposeResumable("import", applied => commands.Skip((int)applied).ToAsyncEnumerable()).Take(10).CountAsync();
        await first.GetOwner().DisposeAsync();
        var import = second.ProposeResumable("import", applied => commands.Skip((int)applied).ToObservable(), bufferSize: 16);
        await import.Count();

        Assert.Equal(string.Concat(Enumerable.Range(0, 3_000).Select(number => number % 7)), await second.ReadAsync(GetValue.For("x")));
        await second.ForgetStreamAsync("import");
        Assert.Equal(3_000, await import.Count());
    }

    [Fact]
    public async Task Stream_of_commands_keeps_its_order_while_leaders_stop()
    {
        await using var cluster = new ServingCluster(3).StartAll();
        var (client, resultCount, isOver) = (cluster.Connect(), 0, false);
        var commands = Enumerable.Range(1, int.MaxValue).TakeWhile(_ => !Volatile.Read(ref isOver))
            .Select(number => new Put("x", $"{number}"));
        var stream = client.ProposeInOrder(commands.ToAsyncEnumerable())
            .AllAsync(previous => previous.IfNone("0") == $"{Interlocked.Increment(ref resultCount) - 1}").AsTask();

        for (var round = 0; round < 2; round++)
        {
            var (leader, before) = (await cluster.WaitForLeader(), resultCount);
            await WaitUntil(() => resultCount > before + 100 || stream.IsCompleted);
            await cluster.Stop(leader);
            cluster.Start(leader);
        }

        Volatile.Write(ref isOver, true);
        Assert.True(await stream.WaitAsync(MaxWait));
        Assert.Equal($"{resultCount}", await client.ReadAsync(GetValue.For("x")));
    }

    [Fact]
    public async Task Stream_of_commands_applies_none_after_one_that_is_rejected()
    {
        await using var cluster = new ServingCluster(1) { ConfigureNode = node => node with { Limits = new() { MaxCommandBytes = 50 } } };
        await cluster.StartAll().WaitForLeader();
        var client = cluster.Connect();
        Append[] commands = [new("x", "a"), new("x", new('b', 100)), new("x", "c")];

        var failure = await Assert.ThrowsAsync<CommandStreamException>(() => client.ProposeInOrder(commands.ToObservable()).ToTask());

        Assert.Equal(1, failure.AppliedCount);
        Assert.Equal("a", await client.ProposeAsync(new Append("x", "d")));
    }

    [Fact]
    public async Task Stream_of_commands_fails_when_its_client_is_disposed()
    {
        await using var cluster = new ServingCluster(1).StartAll();
        var client = cluster.Connect();
        var stream = client.ProposeInOrder(Observable.Never<KeyValueCommand>()).ToTask();

        await client.GetOwner().DisposeAsync();

        var failure = await Assert.ThrowsAsync<CommandStreamException>(() => stream.WaitAsync(MaxWait));
        Assert.IsType<ObjectDisposedException>(failure.InnerException);
    }

    [Fact]
    public async Task Command_that_is_repeated_after_a_restart_is_applied_once()
    {
        await using var cluster = new ServingCluster(1).StartAll();
        await using var raw = await RawClient.Connect(cluster);
        var command = RawClient.CreateCommand(await raw.OpenSession(), new Append("x", "a"));
        var first = await raw.Send(command);

        await cluster.Stop(S1);
        cluster.Start(S1);
        await using var again = await RawClient.Connect(cluster);

        Assert.Equal(first.Value, (await again.Send(command)).Value);
        Assert.Equal("a", await cluster.Connect().ReadAsync(GetValue.For("x")));
    }

    [Fact]
    public async Task Connection_that_delivers_nothing_is_replaced()
    {
        await using var cluster = new ServingCluster(1).StartAll();
        using var relay = new Relay(cluster.Addresses[S1]);
        var client = cluster.Connect(
            options => options with { Addresses = [$"{relay.Address}"], SilenceTimeout = TimeSpan.FromSeconds(0.2) });
        await client.ProposeAsync(new Append("x", "a"));

        relay.BreakOnlyExistingConnections();

        Assert.Equal("a", await client.ProposeAsync(new Append("x", "b")));
    }

    [Fact]
    public async Task Command_whose_reply_is_lost_is_applied_once_and_returns_its_result()
    {
        await using var cluster = new ServingCluster(1).StartAll();
        using var relay = new Relay(cluster.Addresses[S1]) { KeepsForwardPath = true };
        var client = cluster.Connect(options => options with { Addresses = [$"{relay.Address}"], SilenceTimeout = MaxWait });
        await client.ProposeAsync(new Append("x", "a"));
        relay.BreakOnlyExistingConnections();

        var result = client.ProposeAsync(new Append("x", "b"));
        await cluster.Connect().Observe(GetValue.For("x")).FirstAsync(value => value == "ab").ToTask().WaitAsync(MaxWait);
        Assert.False(result.IsCompleted);
        relay.FirstClient!.Socket.Close();

        Assert.Equal("a", await result);
        Assert.Equal("ab", await client.ReadAsync(GetValue.For("x")));
    }

    [Fact]
    public async Task Observer_that_throws_is_reported_on_standard_error()
    {
        using var errors = new StandardError();
        await using var cluster = new ServingCluster(1).StartAll();

        using var faulty = cluster.Connect().States.Subscribe(_ => throw new FormatException("remote"));

        await WaitUntil(() => errors.Contains("RaftClient.States threw an exception and was unsubscribed: System.FormatException"));
    }

    [Fact]
    public async Task Idempotency_key_holds_across_clients()
    {
        await using var cluster = new ServingCluster(1).StartAll();

        await cluster.Connect().ProposeAsync(new Append("x", "a"), "key");
        await cluster.Connect().ProposeAsync(new Append("x", "a"), "key");

        Assert.Equal("a", await cluster.Connect().ReadAsync(GetValue.For("x")));
    }

    [Fact]
    public async Task Key_with_half_a_surrogate_pair_is_refused()
    {
        await using var cluster = new ServingCluster(1);
        var leader = cluster[await cluster.StartAll().WaitForLeader()].GetClient<StringMap>();
        var (client, command, key) = (cluster.Connect(), new Put("x", ""), char.ConvertFromUtf32(0x20000));

        await client.ProposeAsync(command, key);
        await Assert.ThrowsAsync<ArgumentException>("idempotencyKey", () => client.ProposeAsync(command, key[..1]));
        await Assert.ThrowsAsync<ArgumentException>("idempotencyKey", () => leader.ProposeAsync(command, key[..1]));
    }

    [Fact]
    public void Repetition_that_reaches_the_cluster_after_the_lifetime_of_its_key_is_not_applied_again()
    {
        var lifetime = TimeSpan.FromMilliseconds(200);
        var cluster = new VirtualServingCluster(1, ProtocolOptions.Paper with { IdempotencyKeyLifetime = lifetime, HoldUpgrades = true });
        var transport = cluster.Members[0].Transport;
        var (serve, client) = (transport.Clients.Handler, cluster.Connect());
        cluster.Run(client.ProposeAsync(new Put("x", "")));
        transport.Clients.Handler = null;
        var repetition = cluster.Connect().ProposeAsync(new Append("x", "a"), "key");
        cluster.Run(client.ProposeAsync(new Append("x", "a"), "key"));
        cluster.Run(2 * lifetime);

        transport.Clients.Handler = serve;

        Assert.Equal(RequestFailure.Unknown, Assert.Throws<RaftRequestException>(() => cluster.Run(repetition)).Failure);
        Assert.Equal("a", cluster.Run(client.ReadAsync(GetValue.For("x"))));
    }

    [Fact]
    public void New_key_is_applied_after_the_cluster_has_forgotten_others()
    {
        var lifetime = TimeSpan.FromMilliseconds(100);
        var cluster = new VirtualServingCluster(1, ProtocolOptions.Paper with { IdempotencyKeyLifetime = lifetime, HoldUpgrades = true });
        var client = cluster.Connect(options => options with { SilenceTimeout = MaxWait });       // no pings bring the time
        cluster.Run(client.ProposeAsync(new Append("x", "a"), "old"));
        cluster.Run(5 * lifetime);

        Assert.Equal("a", cluster.Run(client.ProposeAsync(new Append("x", "b"), "new")));
    }

    [Fact]
    public async Task Dropped_session_is_replaced()
    {
        await using var cluster = new ServingCluster(1)
        {
            ConfigureNode = settings => settings with { Limits = new() { MaxSessions = 1 } },
        }.StartAll();
        var (first, second) = (cluster.Connect(), cluster.Connect());

        foreach (var client in new[] { first, second, first }) await client.ProposeAsync(new Append("x", "a"));

        Assert.Equal("aaa", await first.ReadAsync(GetValue.For("x")));
    }

    [Fact]
    public void Idle_client_opens_a_new_session_before_the_old_one_expires()
    {
        var lifetime = TimeSpan.FromMilliseconds(100);
        var cluster = new VirtualServingCluster(1, ProtocolOptions.Paper with { SessionLifetime = lifetime });
        var client = cluster.Connect();
        cluster.Run(client.ProposeAsync(new Append("x", "a")));
        cluster.Run(lifetime);

        cluster.Run(client.ProposeAsync(new Append("x", "b")));

        var payloads = cluster.Members[0].Node.State.Log.EntriesAfter(LogIndex.Zero).Select(entry => entry.Payload);
        Assert.Equal(2, payloads.OfType<Payload.Command>().Select(command => command.Request.Session).Distinct().Count());
        Assert.Equal("ab", cluster.Run(client.ReadAsync(GetValue.For("x"))));
    }

    [Fact]
    public void Idle_client_keeps_its_connections()
    {
        var (cluster, changes) = (new VirtualServingCluster(3), 0);
        var client = cluster.Connect(options => options with { OnConnectionChanged = _ => changes++ });
        cluster.Run(client.ProposeAsync(new Put("x", "1")));
        cluster.Run(TimeSpan.FromMinutes(2));

        Assert.Equal(3, changes);
    }

    [Fact]
    public async Task Stream_does_not_continue_in_a_cluster_that_has_lost_its_first_commands()
    {
        await using var cluster = new ServingCluster(1).StartAll();
        var (client, commands) = (cluster.Connect(), Channel.CreateUnbounded<KeyValueCommand>());
        await using var results = client.ProposeInOrder(commands.Reader.ReadAllAsync()).GetAsyncEnumerator();
        commands.Writer.TryWrite(new Append("x", "a"));
        await results.MoveNextAsync();
        await cluster.StopAndRestoreEmptyBackup(S1);
        cluster.Start(S1);
        await client.ReadStateAsync();

        commands.Writer.TryWrite(new Append("x", "b"));

        Assert.Equal(1, (await Assert.ThrowsAsync<CommandStreamException>(() => results.MoveNextAsync().AsTask())).AppliedCount);
        Assert.Null(await client.ReadAsync(GetValue.For("x")));
    }

    [Fact]
    public async Task Result_that_does_not_fit_into_a_frame_is_lost_but_its_command_is_applied()
    {
        await using var cluster = new ServingCluster(1).StartAll();
        var client = cluster.Connect();
        for (var i = 0; i < 5; i++) await client.ProposeAsync(new Append("x", new('x', 900_000)));      // each returns the old value

        var failure = await Assert.ThrowsAsync<ResultLostException>(() => client.ProposeAsync(new Put("x", "small")));

        Assert.Contains("MaxFrameBytes", failure.Message, StringComparison.Ordinal);
        Assert.Equal("small", await client.ReadAsync(GetValue.For("x")));
    }

    [Fact]
    public async Task Session_of_an_earlier_cluster_is_not_mistaken_for_one_with_the_same_id()
    {
        await using var cluster = new ServingCluster(1).StartAll();
        Wire.Session old;
        await using (var before = await RawClient.Connect(cluster)) old = await before.OpenSession();
        await cluster.Stop(S1, losesStorage: true);
        cluster.Start(S1);
        await using var raw = await RawClient.Connect(cluster);
        Assert.Equal(old.Id, (await raw.OpenSession()).Id);

        Assert.NotNull((await raw.Send(RawClient.CreateCommand(old, new Put("x", "1")))).SessionExpired);
    }

    [Fact]
    public void Without_a_quorum_only_stale_reads_work_and_the_timeout_says_why()
    {
        var cluster = new VirtualServingCluster(2);
        var client = cluster.Connect(options => options with { RequestTimeout = TimeSpan.FromSeconds(1) });
        cluster.Run(client.ProposeAsync(new Put("x", "1")));
        cluster.Members.Single(member => !member.IsLeader).Process.Kill();

        Assert.Equal("1", cluster.Run(client.ReadStaleAsync(GetValue.For("x"))).Result);
        var read = client.ReadAsync(GetValue.For("x"));

        Assert.InRange(cluster.RunUntil(() => read.IsCompleted), 1_000, 1_002);
        var failure = Assert.Throws<RaftRequestException>(() => cluster.Run(read));
        Assert.Contains("refused", failure.TimeoutCause, StringComparison.Ordinal);
    }

    [Fact]
    public void Stale_read_of_the_whole_state_needs_no_quorum_and_has_the_index_of_its_entry()
    {
        var cluster = new VirtualServingCluster(2);
        var client = cluster.Connect();
        cluster.Run(client.ProposeAsync(new Put("x", "1")));
        var applied = cluster.Members.Single(member => member.IsLeader).Node.State.Log.LastIndex;
        cluster.Members.Single(member => !member.IsLeader).Process.Kill();

        var (index, state) = cluster.Run(client.ReadStaleStateAsync());

        Assert.Equal((applied, "1"), (index, state["x"]));
    }

    [Fact]
    public async Task Observation_reports_only_changes_and_completes_with_the_client()
    {
        await using var cluster = new ServingCluster(1).StartAll();
        var (client, values) = (cluster.Connect(), new ConcurrentQueue<string?>());
        var completion = client.Observe(GetValue.For("x")).Do(values.Enqueue).LastAsync().ToTask();
        await WaitUntil(() => values.Count == 1);

        await client.ProposeAsync(new Put("y", "1"));
        await client.ProposeAsync(new Put("x", "2"));
        await WaitUntil(() => values.Count == 2);
        Assert.Equal(2, (await client.States.FirstAsync()).Count);
        await client.GetOwner().DisposeAsync();

        await completion.WaitAsync(MaxWait);
        Assert.Equal([null, "2"], values);
        await Assert.ThrowsAsync<ObjectDisposedException>(() => client.ProposeAsync(new Put("x", "3")));
    }

    [Fact]
    public async Task Bad_requests_are_rejected_with_their_cause_and_the_connection_stays()
    {
        await using var cluster = new ServingCluster(1).StartAll();
        var changes = new ConcurrentQueue<ConnectionStatus>();
        var client = cluster.Connect(options => options with { OnConnectionChanged = changes.Enqueue, SilenceTimeout = MaxWait });
        var unknown = new RaftQuery<StringMap, int, int>("count", (store, _) => store.Count);
        var withNumber = new RaftQuery<StringMap, int, int>("get", (_, _) => 0);

        await AssertRejected("has no query 'count'", client.ReadAsync(unknown.For(0)));
        await AssertRejected("has no query 'count'", client.Observe(unknown.For(0)).FirstAsync().ToTask());
        await AssertRejected("cannot read the argument", client.ReadAsync(withNumber.For(0)));
        await AssertRejected("the query 'repeat' has failed", client.ReadAsync(Repeat.For(-1)));
        await AssertRejected("MaxFrameBytes", client.ReadAsync(Repeat.For(5 << 20)));
        await AssertRejected("MaxCommandBytes", client.ProposeAsync(new Put("x", new('x', 2 << 20))));
        await AssertRejected("MaxFrameBytes", client.ProposeAsync(new Put("x", new('x', 5 << 20))));

        Assert.Equal("xx", await client.ReadAsync(Repeat.For(2)));
        Assert.True(Assert.Single(changes).IsConnected);
    }

    [Fact]
    public async Task Follower_rejects_a_command_that_is_too_large_to_forward()
    {
        await using var cluster = new ServingCluster(2).StartAll();
        await using var raw = await RawClient.Connect(cluster, node: 3 - (await cluster.WaitForLeader()).Value);
        var session = new Wire.Session { Id = 1, ClusterIdentity = cluster[S1].State.Configuration.Metadata.Identity.Value };

        var reply = await raw.Send(RawClient.CreateCommand(session, new Put("x", new('x', (4 << 20) - 70))));

        Assert.Contains("is 1048576", reply.Rejected.Reason, StringComparison.Ordinal);
        Assert.Equal(RejectionCause.TooLarge, reply.Rejected.ToOutcome().Cause);
    }

    [Theory]
    [InlineData(false, 1ul, 1ul, true, "no session")]
    [InlineData(true, 0ul, 0ul, true, "sequence is 0")]
    [InlineData(true, 1ul, 2ul, true, "first_unanswered 2")]
    [InlineData(true, ulong.MaxValue, 1ul, true, "< 2^63")]
    [InlineData(true, 1ul, 1ul, false, "cannot read the command")]
    public async Task Malformed_command_never_enters_the_log(
        bool hasSession, ulong sequence, ulong firstUnanswered, bool isReadable, string error)
    {
        await using var cluster = new ServingCluster(1).StartAll();
        await using var raw = await RawClient.Connect(cluster);
        var request = RawClient.CreateCommand(await raw.OpenSession(), new Put("x", "1"));
        (request.Command.Sequence, request.Command.FirstUnanswered) = (sequence, firstUnanswered);
        if (!hasSession) request.Command.Session = null;
        if (!isReadable) request.Command.Command_ = Google.Protobuf.ByteString.Empty;

        Assert.Contains(error, (await raw.Send(request)).Rejected.Reason, StringComparison.Ordinal);
        Assert.IsType<Payload.OpenSession>(cluster[S1].State.Log[cluster[S1].State.Log.LastIndex].Payload);
    }

    [Theory]
    [InlineData("other", true, "belongs to cluster other")]
    [InlineData("test", false, "call ServeClients")]
    public async Task Refusal_of_a_node_is_reported(string name, bool servesClients, string error)
    {
        await using var cluster = new ServingCluster(1) { ServesClients = servesClients }.StartAll();

        Assert.Contains(error, await GetFirstProblem(cluster, options => options with { Cluster = name }), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Node_that_is_starting_gives_no_advice_and_reports_nothing()
    {
        await using var cluster = new ServingCluster(1);
        await using var transport = TcpTransport.Start(new(Name, S1, cluster.Addresses[S1]));
        var events = new List<TransportEvent>();
        transport.SynchronousEvents.Subscribe(events.Add);

        Assert.EndsWith("S1 is starting", await GetFirstProblem(cluster, options => options), StringComparison.Ordinal);
        transport.SetMembers([], []);
        await transport.DisposeAsync();

        Assert.Empty(events);
        using var clock = new EventLoop("clock");
        Assert.InRange(transport.Clients.StartDeadline - clock.Time, -MaxWait, TimeSpan.FromSeconds(5));
    }

    [Fact]
    public async Task Subscriptions_fail_if_no_node_serves_clients()
    {
        await using var cluster = new ServingCluster(2) { ServesClients = false }.StartAll();
        var client = cluster.Connect();

        await AssertRejected("call ServeClients", client.ObserveFeed().FirstAsync().ToTask().WaitAsync(MaxWait));
        await AssertRejected("call ServeClients", client.Observe(GetValue.For("x")).FirstAsync().ToTask().WaitAsync(MaxWait));
    }

    [Fact]
    public async Task Clients_beyond_the_limit_wait_until_one_leaves()
    {
        await using var cluster = new ServingCluster(1) { ConfigureTransport = options => options with { MaxClients = 1 } }.StartAll();
        var first = cluster.Connect();
        await first.ProposeAsync(new Put("x", "1"));

        var refusal = GetFirstProblem(cluster, options => options);
        while (!refusal.IsCompleted) await first.ProposeAsync(new Put("x", "1"));
        Assert.Contains("MaxClients", await refusal, StringComparison.Ordinal);
        await first.GetOwner().DisposeAsync();

        Assert.Equal("1", await cluster.Connect().ReadAsync(GetValue.For("x")));
    }

    [Fact]
    public async Task Check_of_the_identity_cannot_be_set_after_an_unchecked_answer()
    {
        await using var cluster = new ServingCluster(1).StartAll();
        var client = cluster.Connect();
        await client.ReadAsync(GetValue.For("x"));

        var refusal = Assert.Throws<InvalidOperationException>(() => client.GetOwner().CheckClusterIdentity<StringMap>(_ => { }));

        Assert.Contains("before the first request", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nonsense", "a colon and a port")]
    [InlineData("db-1:7000", "AllowPlaintext")]
    public void Invalid_address_is_named(string address, string error)
    {
        var options = new RaftClientOptions { Cluster = Name.Name, Addresses = [address] };

        var failure = Assert.Throws<ArgumentException>(() => RaftClient.Connect(options, KeyValueStateMachine.Instance));

        Assert.Matches($"'{address}'.*{error}", failure.Message);
    }

    internal static async Task<string> GetFirstProblem(ServingCluster cluster, Func<RaftClientOptions, RaftClientOptions> configure)
    {
        var first = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var client = cluster.Connect(
            options => configure(options) with { OnConnectionChanged = change => first.TrySetResult(change.Problem) }).GetOwner();
        return await first.Task.WaitAsync(MaxWait) ?? "connected";
    }

    private static async Task AssertRejected(string error, Task request) => Assert.Contains(
        error, (await Assert.ThrowsAsync<RaftRequestException>(() => request)).Rejection!.Reason,
        StringComparison.Ordinal);
}
