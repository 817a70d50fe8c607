using System.Diagnostics.Metrics;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Diagnostics.Metrics.Testing;
using RxRaft.Testing;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.Hosting;

public sealed class OutboxTests
{
    [Fact]
    public void Each_item_is_handled_in_a_scope_of_its_own_and_then_removed()
    {
        using var post = new OutboxCluster().Add("a", "b").Add("c").Run(1);

        Assert.Equal(["a", "b", "c"], post.Texts.Order());
        Assert.Equal(3, post.Deliveries.DistinctBy(delivery => delivery.Item.Key).Count());
        Assert.All(post.Deliveries, delivery => Assert.Equal((post.Leader, post.LeaderNode.Status.Term), (delivery.Node, delivery.Term)));
        Assert.Equal(3, post.DisposedCount);
        Assert.Empty(post.Waiting);
    }

    [Fact]
    public void Work_of_a_leader_that_is_cut_off_is_cancelled_and_repeated_with_the_same_key_in_a_higher_term()
    {
        using var post = new OutboxCluster(delivery => delivery.Sleep(20)).Add("a").Run(1);
        post.Cluster.Network.IsolateNode(post.Leader);
        post.Cluster.TryRunUntil(_ => post.Deliveries.Count > 1, TimeSpan.FromSeconds(10));

        Assert.Equal([true, false], post.Deliveries.Select(delivery => delivery.Token.IsCancellationRequested));
        Assert.Equal(post.Deliveries[0].Item, post.Deliveries[1].Item);
        Assert.True(post.Deliveries[1].Term > post.Deliveries[0].Term);
        Assert.Empty(post.Run(21).Waiting);
    }

    [Fact]
    public void Attempt_that_has_waited_for_a_thread_beyond_the_lease_does_not_begin()
    {
        Action onDelivery = () => { };
        using var post = new OutboxCluster(_ =>
        {
            onDelivery();
            return Task.CompletedTask;
        });
        var old = post.Leader;
        onDelivery = () =>
        {
            onDelivery = () => { };
            post.Cluster.Network.IsolateNode(old);
            post.Cluster.Suspend(old, TimeSpan.FromSeconds(5));
        };
        post.Add("a", "b").Run(10);

        Assert.Single(post.Deliveries, delivery => delivery.Node == old);
        Assert.Empty(post.Waiting);
    }

    [Fact]
    public void New_leader_does_not_work_on_a_state_that_lacks_committed_commands()
    {
        using var post = new OutboxCluster(delivery => delivery.Sleep(0.5)).Add("a").Run(0.4);
        var (old, next) = (post.LeaderNode, post.Cluster.Nodes.First(node => node != post.Leader));
        post.Cluster.FreezeStateMachine(next, TimeSpan.FromSeconds(1));
        post.Run(0.3);
        _ = old.Node.Operators.TryTransferLeadership(next);
        post.Run(3);

        Assert.Equal(next, post.Leader);
        Assert.Equal(["a"], post.Texts);
    }

    [Fact]
    public void Item_that_fails_has_growing_backoffs_and_holds_up_only_its_group()
    {
        using var post = new OutboxCluster(FailIfBad, limits: new() { MaxRetryDelay = TimeSpan.FromSeconds(5) });
        post.Add("x:bad", "x:2", "y:1", "y:2", "y:3", "free").Run(18);

        Assert.Equal([1, 2, 4, 5, 5], post.GetBackoffs("x:bad"));
        Assert.Equal(["y:1", "y:2", "y:3"], post.Texts.Where(text => text[0] == 'y'));
        Assert.Equal(["x:bad", "x:2"], post.Waiting);
        Assert.DoesNotContain("x:2", post.Texts);
    }

    [Fact]
    public void Item_that_keeps_failing_is_visible_until_a_command_removes_it()
    {
        using var post = new OutboxCluster(FailIfBad).Add("x:bad", "x:2").Run(59);
        Assert.Empty(post.LeaderNode.Status.Alarms);

        var (key, alarm) = (post.Deliveries[0].Item.Key, Assert.Single(post.Run(2).LeaderNode.Status.Alarms));
        Assert.Equal(AlarmKind.OutboxStuck, alarm.Kind);
        Assert.Equal($"The outbox item {key} has waited for more than 00:01:00: its handler throws IOException: secret", alarm.Message);
        var health = post.Cluster.Invoke(post.Leader, services => services.GetRequiredService<HealthCheckService>().CheckHealthAsync());
        var report = post.Cluster.Await(health, TimeSpan.FromSeconds(1));
        Assert.Equal(HealthStatus.Degraded, report.Status);
        Assert.Equal("Alarm OutboxStuck: the node's log names the cause", report.Entries.Single().Value.Description);
        Assert.Equal((2, 6), (Measure<long>(post, "backlog"), Measure<long>(post, "failures")));
        Assert.Equal(61, Measure<double>(post, "age"), tolerance: 0.5);

        post.Propose(new(Remove: key)).Run(0.5);
        Assert.Empty(post.LeaderNode.Status.Alarms);
        Assert.Empty(post.Waiting);
    }

    [Fact]
    public void Concurrency_is_limited()
    {
        using var post = new OutboxCluster(delivery => delivery.Sleep(1), limits: new() { Concurrency = 2 });

        Assert.Equal(["a", "b"], post.Add("a", "b", "c", "d", "e").Run(0.9).Texts);
        Assert.Equal(4, post.Run(1).Deliveries.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Command_that_does_not_remove_its_item_is_repeated_after_backoffs_but_the_work_is_not(bool throws)
    {
        var commandCount = 0;
        using var post = new OutboxCluster(done: _ =>
        {
            commandCount++;
            return new(Throws: throws);
        });
        post.Add("a").Run(61);

        Assert.Equal(["a"], post.Texts);
        Assert.Equal(6, commandCount);
        Assert.Contains("its work is done, but its removal fails with", Assert.Single(post.LeaderNode.Status.Alarms).Message);
    }

    [Fact]
    public void Handler_that_takes_too_long_is_cancelled_and_one_that_ignores_that_raises_the_alarm()
    {
        using var post = new OutboxCluster(
            delivery => delivery.Item.Value == "slow" ? delivery.Sleep(100) : delivery.Sleep(15, obeysToken: false),
            limits: new() { HandlerTimeout = TimeSpan.FromSeconds(3), AlarmAge = TimeSpan.FromSeconds(13.5) });
        post.Add("deaf", "slow").Run(14);

        Assert.Equal([4, 5], post.GetBackoffs("slow"));
        Assert.Contains("hangs", Assert.Single(post.LeaderNode.Status.Alarms).Message);
    }

    [Fact]
    public void Handler_that_returns_just_before_its_timeout_is_called_once()
    {
        using var post = new OutboxCluster(delivery => delivery.Sleep(2.9), limits: new() { HandlerTimeout = TimeSpan.FromSeconds(3) });

        post.Add("slow").Run(10);

        Assert.Equal(["slow"], post.Texts);
        Assert.Empty(post.Waiting);
    }

    [Fact]
    public void Return_after_the_timeout_is_a_failure()
    {
        using var post = new OutboxCluster(
            delivery => Task.WhenAny(delivery.Sleep(100)), limits: new() { HandlerTimeout = TimeSpan.FromSeconds(3) });

        Assert.Equal(["a"], post.Add("a").Run(5).Waiting);
        Assert.Equal((2, 1), (post.Deliveries.Count, Measure<long>(post, "failures")));
    }

    [Fact]
    public void Return_after_the_timeout_is_reported_with_its_consequence_and_remedy()
    {
        using var post = new OutboxCluster(
            delivery => delivery.Sleep(4, obeysToken: false),
            limits: new() { HandlerTimeout = TimeSpan.FromSeconds(3), AlarmAge = TimeSpan.FromSeconds(6) });

        var alarm = Assert.Single(post.Add("a").Run(7).LeaderNode.Status.Alarms);

        Assert.Contains("may be done, and will be repeated: raise OutboxOptions.HandlerTimeout", alarm.Message);
    }

    [Fact]
    public async Task Handler_that_blocks_is_cancelled_by_threads_that_no_handler_can_take()
    {
        var names = new TaskCompletionSource<(string?, string?)>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var hosts = await StartNew(1, (builder, raft) => builder.Services
            .AddScoped(_ => new TestHandler((_, _, token) => Block(token)))
            .AddRaft(raft).AddStateMachine(new PostStateMachine(), post =>
                PostStateMachine.AddOutbox(post, options: new() { HandlerTimeout = TimeSpan.FromMilliseconds(200) })));

        await hosts.GetService<PlainNode<Outbox<string>, PostCommand, int>>().ProposeAsync(new(["a"]));

        Assert.Equal(("raft outbox", "raft observers"), await names.Task.WaitAsync(MaxWait));

        Task Block(CancellationToken token)
        {
            var handler = Thread.CurrentThread;
            token.Register(() =>
            {
                // If the token was cancelled already, the next attempt reports.
                if (Thread.CurrentThread != handler) names.TrySetResult((handler.Name, Thread.CurrentThread.Name));
            });
            token.WaitHandle.WaitOne(MaxWait);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public void Handlers_that_never_return_keep_only_the_slots_of_their_receiver_also_in_the_next_lease()
    {
        using var post = new OutboxCluster(
            delivery => delivery.Sleep(delivery.Item.Receiver == "dead" ? 1000 : 0, obeysToken: false),
            limits: new() { ReceiverConcurrency = 2 });
        var first = post.Add("1@dead", "2@dead", "3@dead").Run(1).Leader;
        _ = post.LeaderNode.Node.Operators.TryTransferLeadership(post.Follower);
        _ = post.Run(6).LeaderNode.Node.Operators.TryTransferLeadership(first);
        post.Run(6).Add("4@healthy").Run(0.2);

        Assert.Equal(["1@dead", "2@dead", "4@healthy"], post.Deliveries.Where(call => call.Node == first).Select(call => call.Item.Value));
    }

    [Fact]
    public async Task Handlers_that_block_take_no_thread_of_the_pool_and_delay_no_other_item()
    {
        var (allBlocked, release, sent) = (new TaskCompletionSource(), new TaskCompletionSource(), new TaskCompletionSource());
        var (blockedCount, usedPool) = (0, false);
        await using var hosts = await StartNew(1, (builder, raft) => builder.Services
            .AddScoped(_ => new TestHandler((item, _, _) => item.Receiver is null ? Task.FromResult(sent.TrySetResult()) : Block(item)))
            .AddRaft(raft).AddStateMachine(new PostStateMachine(), post => PostStateMachine.AddOutbox(post)));
        var node = hosts.GetService<PlainNode<Outbox<string>, PostCommand, int>>();

        await node.ProposeAsync(new([.. Enumerable.Repeat("@at once", 16), .. Enumerable.Repeat("@after await", 16)]));
        await allBlocked.Task.WaitAsync(MaxWait);
        await node.ProposeAsync(new(["healthy"]));
        await sent.Task.WaitAsync(MaxWait);
        release.SetResult();

        Assert.False(usedPool);

        async Task Block(OutboxItem<string> item)
        {
            if (item.Receiver == "after await") await Task.Yield();
            if (Thread.CurrentThread.IsThreadPoolThread) usedPool = true;
            if (Interlocked.Increment(ref blockedCount) == 32) allBlocked.SetResult();
            release.Task.Wait(2 * MaxWait);
        }
    }

    [Fact]
    public void Wrong_options_are_refused_together()
    {
        var wrong = new OutboxOptions { Concurrency = 0, HandlerTimeout = TimeSpan.FromDays(30) };

        var failure = Assert.Throws<ArgumentException>(() => new ServiceCollection().AddRaft(_ => { })
            .AddStateMachine(new PostStateMachine(), post => PostStateMachine.AddOutbox(post, options: wrong)));

        Assert.StartsWith("Concurrency is 0: it must be at least 1; HandlerTimeout is 30.00:00:00", failure.Message);
    }

    [Fact]
    public async Task Host_does_not_start_if_two_outboxes_have_one_name()
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => StartNew(1, (builder, raft) => builder.Services
            .AddRaft(raft).AddStateMachine(new PostStateMachine(), post =>
            {
                PostStateMachine.AddOutbox(post);
                PostStateMachine.AddOutbox(post);
            })));

        Assert.StartsWith("Two outboxes are named 'post'", failure.Message);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Clone_under_another_name_stays_paused_until_an_operator_starts_it()
    {
        var (sent, isReceiverUp) = (new TaskCompletionSource<string>(), false);
        await using var original = Create("test");
        await original.StartAll();
        await GetNode(original, S1).ProposeAsync(new(["a"]));
        var key = GetNode(original, S1).LatestState.State.Items[0].Key;
        var backup = await original.Save(await original.GetService<RaftOperations>(S1).CreateBackupAsync());
        await original.Stop(S1, S2, S3);
        isReceiverUp = true;

        await using var clone = Create("staging");
        await DataDirectory.RestoreAsync(backup, clone.GetPath(S1), S1, new() { Cluster = new("staging") });
        await clone.Start(S1);
        await clone.WaitFor(S1, state => state.Role is Role.Leader && state.CommitIndex == state.Log.LastIndex);
        await clone.GetService<RaftOperations>(S1).ConfirmRestoreAsync();
        await clone.WaitFor(S1, state => state.HasAlarm(AlarmKind.OutboxPaused));
        for (var i = 0; i < 20; i++)
        {
            await GetNode(clone, S1).ProposeAsync(new([$"{i}"]));
            Assert.True(GetNode(clone, S1).Node.State.HasAlarm(AlarmKind.OutboxPaused));
        }

        await clone.GetService<RaftOperations>(S1).TakeSnapshotAsync();
        backup = await clone.Save(await clone.GetService<RaftOperations>(S1).CreateBackupAsync());
        await clone.Stop(S1);

        await using var second = Create("staging");
        await DataDirectory.RestoreAsync(backup, second.GetPath(S1), S1, new());
        await second.StartAll();
        foreach (var id in second.Ids) await second.WaitFor(id, state => state.Configuration == ClusterConfiguration.Of(1, 2, 3));
        await second.Stop(S1, S2, S3);
        await second.Start(S2, S3);
        await Task.WhenAny(
            second.WaitFor(S2, state => state.HasAlarm(AlarmKind.OutboxPaused)),
            second.WaitFor(S3, state => state.HasAlarm(AlarmKind.OutboxPaused))).Unwrap();
        Assert.False(sent.Task.IsCompleted);

        await second.GetService<RaftOperations>(S2).StartOutboxAsync();
        Assert.Equal(key, await sent.Task.WaitAsync(MaxWait));
        foreach (var id in second.Nodes)
            await second.WaitFor(id, state => !state.HasAlarm(AlarmKind.OutboxPaused) && state.CommittedMetadata.Pauses == default);

        DurableHosts Create(string name) => new(name)
        {
            AddNode = (services, section) => services
                .AddScoped(_ => new TestHandler((item, _, _) =>
                    isReceiverUp ? Task.FromResult(item.Value == "a" && sent.TrySetResult(item.Key)) : throw new IOException()))
                .AddRaft(section).AddStateMachine(new PostStateMachine(), post => PostStateMachine.AddOutbox(post)),
        };

        static PlainNode<Outbox<string>, PostCommand, int> GetNode(DurableHosts hosts, NodeId id) =>
            hosts.GetService<PlainNode<Outbox<string>, PostCommand, int>>(id);
    }

    [Fact]
    public async Task Restore_under_the_same_name_does_not_pause_the_outbox()
    {
        var (sent, isReceiverUp) = (new TaskCompletionSource<string>(), false);
        await using var hosts = new DurableHosts("shop")
        {
            AddNode = (services, section) => services
                .AddScoped(_ => new TestHandler((item, _, _) =>
                    isReceiverUp ? Task.FromResult(sent.TrySetResult(item.Value)) : throw new IOException()))
                .AddRaft(section).AddStateMachine(new PostStateMachine(), post => PostStateMachine.AddOutbox(post)),
        };
        await hosts.StartAll();
        await hosts.GetService<PlainNode<Outbox<string>, PostCommand, int>>(S1).ProposeAsync(new(["a"]));
        var backup = await hosts.Save(await hosts.GetService<RaftOperations>(S1).CreateBackupAsync());
        await hosts.Wipe(S1, S2, S3);
        isReceiverUp = true;

        await DataDirectory.RestoreAsync(backup, hosts.GetPath(S1), S1, new() { Cluster = new("shop") });
        await hosts.StartAll();

        Assert.Equal("a", await sent.Task.WaitAsync(MaxWait));
    }

    private static Task FailIfBad(Delivery delivery) =>
        delivery.Item.Value.EndsWith("bad", StringComparison.Ordinal) ? throw new IOException("secret") : Task.CompletedTask;

    private static T Measure<T>(OutboxCluster post, string name) where T : struct => post.Cluster.Invoke(post.Leader, services =>
    {
        using var collector = new MetricCollector<T>(services.GetRequiredService<IMeterFactory>(), "RxRaft", $"rxraft.outbox.{name}");
        collector.RecordObservableInstruments();
        Assert.Equal("post", collector.LastMeasurement!.Tags["rxraft.outbox.name"]);
        return collector.LastMeasurement.Value;
    });
}
