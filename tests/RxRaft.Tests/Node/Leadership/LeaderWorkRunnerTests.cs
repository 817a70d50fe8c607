using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Work that <c>RunWhileLeaderAsync</c> runs while the node is leader and has its lease.</summary>
public sealed class LeaderWorkRunnerTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly NodeHarness harness = new(ClusterConfiguration.Of(1, 2, 3));
    private readonly LeaderWorkRuns runs = [];

    [Fact]
    public void Work_starts_when_a_quorum_has_answered_the_new_leader()
    {
        _ = harness.Node.RunWhileLeaderAsync(runs.RunUntilCancelled);
        harness.WinElection();
        harness.AdvanceBy(10);
        Assert.IsType<Role.Leader>(harness.Node.State.Role);
        Assert.Empty(runs);

        harness.AnswerHeartbeat();
        harness.AdvanceBy(1);

        Assert.Equal(harness.Node.State.CurrentTerm.ToFencingToken(), Assert.Single(runs).Term);
        Assert.False(runs[0].Lost.IsCancellationRequested);
    }

    [Fact]
    public void Lease_and_steps_use_the_same_clock_after_a_slow_start()
    {
        var slowHarness = new NodeHarness(ClusterConfiguration.Of(1, 2, 3), startDuration: TimeSpan.FromSeconds(1));
        _ = slowHarness.Node.RunWhileLeaderAsync(runs.RunUntilCancelled);

        slowHarness.BecomeLeader();

        Assert.False(Assert.Single(runs).Lost.IsCancellationRequested);
    }

    [Fact]
    public void Lease_starts_when_the_heartbeats_are_sent_and_not_when_they_are_answered()
    {
        _ = harness.Node.RunWhileLeaderAsync(runs.RunUntilCancelled);
        harness.WinElection();
        var sentAt = harness.Scheduler.Clock;
        harness.AdvanceBy(100);
        harness.AnswerHeartbeat(round: 2);           // the first round of this term; round 1 was the pre-vote
        harness.AdvanceBy(1);
        Assert.Single(runs);

        harness.Scheduler.AdvanceTo(sentAt + NodeHarness.SeededSettings.LeaseDuration.Ticks - 10_000);
        Assert.False(runs[0].Lost.IsCancellationRequested);

        harness.Scheduler.AdvanceTo(sentAt + NodeHarness.SeededSettings.LeaseDuration.Ticks);
        Assert.True(runs[0].Lost.IsCancellationRequested);
        Assert.IsType<Role.Leader>(harness.Node.State.Role);
    }

    [Fact]
    public void Work_runs_again_when_the_leader_regains_its_lease_in_the_same_term()
    {
        _ = harness.Node.RunWhileLeaderAsync(runs.RunUntilCancelled);
        harness.BecomeLeader();
        harness.AdvanceBy(200);
        Assert.True(runs[0].Lost.IsCancellationRequested);

        harness.AnswerHeartbeat();
        harness.AdvanceBy(1);

        Assert.Equal(2, runs.Count);
        Assert.Equal(runs[0].Term, runs[1].Term);
        Assert.False(runs[1].Lost.IsCancellationRequested);
    }

    [Fact]
    public void Work_is_cancelled_in_the_step_that_receives_a_newer_term()
    {
        _ = harness.Node.RunWhileLeaderAsync(runs.RunUntilCancelled);
        harness.BecomeLeader();

        harness.Receive(2, new RaftMessage.AppendEntriesReply(new Term(9), Round.Zero, new AppendResult.StaleTerm()));
        harness.AdvanceBy(0.001);

        Assert.True(Assert.Single(runs).Lost.IsCancellationRequested);
    }

    [Fact]
    public void Next_run_waits_until_the_cancelled_run_has_ended()
    {
        var firstRun = new TaskCompletionSource();
        _ = harness.Node.RunWhileLeaderAsync((work, leadershipLost) =>
        {
            runs.Add((work.FencingToken, leadershipLost));
            return runs.Count == 1 ? firstRun.Task : Task.CompletedTask;
        });
        harness.BecomeLeader();
        harness.AdvanceBy(200);
        harness.AnswerHeartbeat();
        harness.AdvanceBy(1);
        Assert.Single(runs);

        firstRun.SetResult();
        harness.AdvanceBy(1);
        Assert.Equal(2, runs.Count);
    }

    [Fact]
    public void Work_does_not_run_for_a_lease_that_ended_while_the_previous_run_was_ending()
    {
        var firstRun = new TaskCompletionSource();
        _ = harness.Node.RunWhileLeaderAsync((work, leadershipLost) =>
        {
            runs.Add((work.FencingToken, leadershipLost));
            return firstRun.Task;
        });
        harness.BecomeLeader();
        harness.AdvanceBy(200);
        harness.AnswerHeartbeat();
        harness.AdvanceBy(200);

        firstRun.SetResult();
        harness.AdvanceBy(1);

        Assert.Single(runs);
    }

    [Fact]
    public void Work_that_has_completed_does_not_run_again_in_the_same_term()
    {
        _ = harness.Node.RunWhileLeaderAsync((work, leadershipLost) =>
        {
            runs.Add((work.FencingToken, leadershipLost));
            return Task.CompletedTask;
        });
        harness.BecomeLeader();
        harness.AdvanceBy(200);
        harness.AnswerHeartbeat();
        harness.AdvanceBy(1);

        Assert.Single(runs);
    }

    [Fact]
    public void Work_that_fails_runs_again_and_does_not_end_the_call()
    {
        var call = harness.Node.RunWhileLeaderAsync((work, leadershipLost) =>
        {
            runs.Add((work.FencingToken, leadershipLost));
            throw new InvalidOperationException("work");
        });
        harness.BecomeLeader();

        for (var round = 0; round < 6; round++)     // the backoff of a second outlasts each lease
        {
            harness.AdvanceBy(200);
            harness.AnswerHeartbeat();
            harness.AdvanceBy(1);
        }

        Assert.Equal(2, runs.Count);
        Assert.False(call.IsCompleted || harness.Node.Completion.IsCompleted);
    }

    [Fact]
    public async Task Cancelling_the_call_cancels_the_work_and_completes_the_call()
    {
        using var cancellation = new CancellationTokenSource();
        var call = harness.Node.RunWhileLeaderAsync(runs.RunUntilCancelled, cancellationToken: cancellation.Token);
        harness.BecomeLeader();

        await cancellation.CancelAsync();
        await call;

        Assert.True(Assert.Single(runs).Lost.IsCancellationRequested);
    }

    [Fact]
    public void Work_does_not_start_if_the_call_is_already_cancelled()
    {
        harness.BecomeLeader();

        _ = harness.Node.RunWhileLeaderAsync(runs.RunUntilCancelled, cancellationToken: new CancellationToken(canceled: true));
        harness.AdvanceBy(1);

        Assert.Empty(runs);
    }

    [Fact]
    public async Task Disposing_the_node_cancels_the_work_and_waits_for_it_before_the_node_stops()
    {
        var work = new TaskCompletionSource();
        var call = harness.Node.RunWhileLeaderAsync((context, leadershipLost) =>
        {
            runs.Add((context.FencingToken, leadershipLost));
            return work.Task;
        });
        harness.BecomeLeader();

        var disposal = harness.Node.DisposeAsync().AsTask();
        Assert.True(Assert.Single(runs).Lost.IsCancellationRequested);
        Assert.False(disposal.IsCompleted);
        Assert.False(harness.Node.Completion.IsCompleted);

        work.SetResult();
        await disposal;
        await call;
        Assert.True(harness.Node.Completion.IsCompleted);
    }

    [Fact]
    public async Task Work_can_dispose_its_own_node()
    {
        var call = harness.Node.RunWhileLeaderAsync((_, _) => harness.Node.DisposeAsync().AsTask());
        harness.BecomeLeader();

        await call.WaitAsync(Timeout);
        await harness.Node.Completion.WaitAsync(Timeout);
    }

    [Fact]
    public async Task Halted_node_cancels_the_work_and_fails_the_call_with_the_reason()
    {
        var call = harness.Node.RunWhileLeaderAsync(runs.RunUntilCancelled);
        harness.BecomeLeader();

        // A heartbeat from a second leader in the same term.
        harness.Receive(2, NodeHarness.CreateHeartbeat(harness.Node.State.CurrentTerm.Value, round: 1));
        harness.AdvanceBy(1);

        await Assert.ThrowsAsync<InvariantViolationException>(() => call);
        Assert.True(Assert.Single(runs).Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Halted_node_fails_the_call_even_if_an_observer_has_no_error_handler()
    {
        using var withoutErrorHandler = harness.Node.Transitions.Subscribe(_ => { });
        var call = harness.Node.RunWhileLeaderAsync(runs.RunUntilCancelled);
        harness.BecomeLeader();

        harness.Receive(2, NodeHarness.CreateHeartbeat(harness.Node.State.CurrentTerm.Value, round: 1));
        harness.AdvanceBy(1);

        await Assert.ThrowsAsync<InvariantViolationException>(() => call.WaitAsync(Timeout));
    }

    [Fact]
    public async Task Work_does_not_start_after_the_node_has_stopped()
    {
        harness.BecomeLeader();
        await harness.Node.DisposeAsync();

        await harness.Node.RunWhileLeaderAsync(runs.RunUntilCancelled);

        Assert.Empty(runs);
    }
}
