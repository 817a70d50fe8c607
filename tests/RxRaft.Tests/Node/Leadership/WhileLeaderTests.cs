using System.Collections.Generic;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Work that <see cref="RaftNode.WhileLeader"/> subscribes to while the node holds its lease.</summary>
public sealed class WhileLeaderTests
{
    private readonly NodeHarness harness = new(ClusterConfiguration.Of(1, 2, 3));
    private readonly List<string> events = [];

    [Fact]
    public void Work_is_subscribed_for_each_lease_one_run_at_a_time()
    {
        Observe(CreateEndlessWork);
        harness.WinElection();
        Assert.Empty(events);

        harness.AnswerHeartbeat();
        LoseAndRegainLease();

        Assert.Equal(["T1", "unsubscribed", "T1"], events);
    }

    [Fact]
    public void Value_leaves_nothing_in_the_execution_context_of_its_thread()
    {
        using var values = new Subject<string>();
        Observe(_ => values);
        harness.BecomeLeader();
        var isUnchanged = false;
        var source = new Thread(() =>
        {
            var empty = ExecutionContext.Capture();
            values.OnNext("value");
            isUnchanged = ExecutionContext.Capture() == empty;
        });

        source.UnsafeStart();
        source.Join();

        Assert.Equal(["value"], events);
        Assert.True(isUnchanged);
    }

    [Fact]
    public void Forwarding_stops_before_the_effects_of_the_step_and_unsubscribing_follows_them()
    {
        using var values = new Subject<string>();
        using var work = harness.Node.WhileLeader(_ => values.Finally(() => harness.RecordedEffects.Add("unsubscribed")))
            .Subscribe(harness.RecordedEffects.Add);
        harness.BecomeLeader();
        harness.AdvanceBy(5);
        harness.RecordedEffects.Clear();
        using var steps = harness.Node.Transitions.Subscribe(step => values.OnNext($"value in {step.State.CurrentTerm}"));

        harness.Receive(2, new RaftMessage.AppendEntriesReply(new Term(9), Round.Zero, new AppendResult.StaleTerm()));
        harness.AdvanceBy(0.001);

        Assert.Equal(["value in T1", "write", "unsubscribed"], harness.RecordedEffects);
    }

    [Fact]
    public void Value_after_the_end_of_the_lease_is_not_forwarded_even_if_the_timer_is_late()
    {
        using var values = new Subject<string>();
        Observe(_ => values);
        harness.BecomeLeader();
        values.OnNext("in time");

        harness.Scheduler.Sleep(TimeSpan.FromSeconds(1).Ticks);         // neither steps nor timers run
        values.OnNext("too late");

        Assert.Equal(["in time"], events);
    }

    [Fact]
    public void Work_that_has_completed_does_not_run_again_in_the_same_term_and_does_not_end_the_stream()
    {
        Observe(term => Observable.Return($"{term}"));
        harness.BecomeLeader();

        LoseAndRegainLease();

        Assert.Equal(["T1"], events);
    }

    [Theory]
    [InlineData("fails"), InlineData("throws"), InlineData("is null")]
    public void Work_that_fails_runs_again_and_does_not_end_the_stream(string how)
    {
        var runCount = 0;
        Observe(_ =>
        {
            runCount++;
            var failure = new InvalidOperationException("work");
            return how switch { "fails" => Observable.Throw<string>(failure), "throws" => throw failure, _ => null! };
        });
        harness.BecomeLeader();

        for (var round = 0; round < 6; round++) LoseAndRegainLease();      // the backoff of a second outlasts each lease

        Assert.Empty(events);
        Assert.Equal(2, runCount);
        Assert.False(harness.Node.Completion.IsCompleted);
    }

    [Fact]
    public void Unsubscribing_ends_the_run_and_prevents_further_ones()
    {
        var subscription = Observe(CreateEndlessWork);
        harness.BecomeLeader();

        subscription.Dispose();
        Assert.Equal(["T1", "unsubscribed"], events);

        LoseAndRegainLease();
        Assert.Equal(2, events.Count);
    }

    [Fact]
    public async Task Disposing_the_node_unsubscribes_while_the_node_still_leads()
    {
        Observe(_ => Observable.Never<string>().Finally(() => events.Add($"unsubscribed as {harness.Node.Status.Role}")));
        harness.BecomeLeader();

        await harness.Node.DisposeAsync();

        Assert.Equal(["unsubscribed as Leader", "completed"], events);
    }

    [Fact]
    public void Observer_that_stops_the_node_gets_the_end_only_after_it_has_returned()
    {
        using var values = new Subject<string>();
        using var work = harness.Node.WhileLeader(_ => values).Subscribe(
            _ =>
            {
                harness.Node.StopImmediately();
                events.Add("returned");
            },
            () => events.Add("completed"));
        harness.BecomeLeader();

        values.OnNext("stop");

        Assert.Equal(["returned", "completed"], events);
    }

    [Fact]
    public void Work_that_emits_for_ever_within_its_subscription_ends_with_the_lease()
    {
        using var work = harness.Node.WhileLeader(_ => Observable.Range(0, int.MaxValue).Finally(() => events.Add("unsubscribed")))
            .Subscribe(_ => harness.Scheduler.Sleep(TimeSpan.FromMilliseconds(10).Ticks));

        harness.BecomeLeader();

        Assert.Equal(["unsubscribed"], events);
    }

    private IObservable<string> CreateEndlessWork(Term term) => Observable.Create<string>(observer =>
    {
        observer.OnNext($"{term}");
        return Disposable.Create(() => events.Add("unsubscribed"));
    });

    private IDisposable Observe(Func<Term, IObservable<string>> work) =>
        harness.Node.WhileLeader(context => work(Term.FromFencingToken(context.FencingToken)))
            .Subscribe(events.Add, error => events.Add($"error: {error.Message}"), () => events.Add("completed"));

    private void LoseAndRegainLease()
    {
        harness.AdvanceBy(200);
        harness.AnswerHeartbeat();
        harness.AdvanceBy(1);
    }
}
