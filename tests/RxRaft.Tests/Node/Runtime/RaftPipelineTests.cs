using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>The pipeline gives each input its time, runs one step after the other, and starts the effects and the wake-up timer.</summary>
public sealed class RaftPipelineTests
{
    private static readonly Transition Boot =
        FoundedCluster.Boot(new NodeId(1), ClusterConfiguration.Of(1, 2, 3), NodeHarness.SeededSettings);

    [Fact]
    public void Node_can_run_on_any_observable_of_inputs()
    {
        var scheduler = new TestScheduler();
        var inputs = scheduler.CreateColdObservable(
            ReactiveTest.OnNext<Input>(TimeSpan.FromMilliseconds(20).Ticks, FromS2(NodeHarness.CreateHeartbeat(term: 4, round: 1))));

        var observer = scheduler.CreateObserver<Transition>();
        using var node = RaftPipeline.Run(Boot, inputs, _ => Observable.Empty<Input>(), scheduler, Raft.Step).Subscribe(observer);
        scheduler.AdvanceTo(TimeSpan.FromMilliseconds(30).Ticks);

        Assert.Equal([new Term(0), new Term(4)], observer.Messages.Select(message => message.Value.Value.State.CurrentTerm));
        Assert.Equal(new NodeId(2), observer.Messages[1].Value.Value.State.LeaderId);
    }

    [Fact]
    public void Null_arguments_are_rejected_before_the_subscription()
    {
        var (never, scheduler) = (Observable.Never<Input>(), new TestScheduler());

        Assert.Equal("boot", GetParameterName(() => RaftPipeline.Run(default, never, _ => never, scheduler)));
        Assert.Equal("inputs", GetParameterName(() => RaftPipeline.Run(Boot, null!, _ => never, scheduler)));
        Assert.Equal("perform", GetParameterName(() => RaftPipeline.Run(Boot, never, null!, scheduler)));
        Assert.Equal("scheduler", GetParameterName(() => RaftPipeline.Run(Boot, never, _ => never, null!)));

        static string? GetParameterName(Action run) => Assert.Throws<ArgumentNullException>(run).ParamName;
    }

    [Fact]
    public void Input_gets_the_time_of_the_nodes_own_clock()
    {
        var scheduler = new TestScheduler();
        scheduler.AdvanceTo(TimeSpan.FromHours(1).Ticks);               // the clock of the node starts at 0 nevertheless
        var inputs = new Subject<Input>();
        var last = Boot;
        using var node = RaftPipeline.Run(Boot, inputs, _ => Observable.Empty<Input>(), scheduler, Raft.Step)
            .Subscribe(step => last = step);

        scheduler.AdvanceBy(TimeSpan.FromMilliseconds(42).Ticks);
        inputs.OnNext(FromS2(NodeHarness.CreateHeartbeat(term: 1, round: 1)) with { At = new MonotonicTime(TimeSpan.FromDays(9)) });
        scheduler.AdvanceBy(10);

        Assert.Equal(42, last.State.Now.SinceStart.TotalMilliseconds, tolerance: 0.01);
    }

    [Fact]
    public void Effects_of_later_steps_wait_for_an_earlier_write_too()
    {
        var harness = new NodeHarness(ClusterConfiguration.Of(1, 2, 3)) { WriteDuration = TimeSpan.FromMilliseconds(5) };

        harness.Receive(2, new RaftMessage.RequestVote(new Term(1), LogPosition.Zero));        // ignored: the node has just started
        harness.AdvanceBy(149);
        Assert.Empty(harness.RecordedEffects);

        harness.AdvanceBy(2);
        harness.Receive(2, new RaftMessage.RequestVote(new Term(1), LogPosition.Zero));
        harness.Receive(3, new RaftMessage.RequestVote(new Term(1), LogPosition.Zero));
        harness.AdvanceBy(3);
        Assert.Equal(["write"], harness.RecordedEffects);

        harness.AdvanceBy(3);
        Assert.Equal(["write", "durable", "RequestVoteReply to S2", "RequestVoteReply to S3"], harness.RecordedEffects);
    }

    [Fact]
    public void Observers_of_steps_see_a_step_before_its_effects_start()
    {
        var harness = new NodeHarness(ClusterConfiguration.Of(1, 2, 3));
        using var subscription = harness.Node.Transitions.Select(step => NodeStatus.GetRole(step.State)).DistinctUntilChanged()
            .Subscribe(role => harness.RecordedEffects.Add($"{role}"));

        harness.AdvanceBy(301);

        Assert.Equal(["Follower", "PreCandidate", "PreVote to S2", "PreVote to S3"], harness.RecordedEffects.Take(4));
    }

    [Fact]
    public void Results_of_effects_become_inputs()
    {
        var harness = new NodeHarness(ClusterConfiguration.Of(1));          // its own durable vote elects the node

        harness.AdvanceBy(302);

        Assert.IsType<Role.Leader>(GetLatest(harness.Node.Transitions).State.Role);
        Assert.Equal(["write", "durable", "write", "durable"], harness.RecordedEffects);       // the vote, and the first entry of the term
    }

    [Fact]
    public void Node_wakes_exactly_at_its_next_deadline()
    {
        var harness = new NodeHarness(ClusterConfiguration.Of(1, 2, 3));
        var deadline = GetLatest(harness.Node.Transitions).State.ElectionDeadline.SinceStart;

        harness.Scheduler.AdvanceTo(deadline.Ticks - 1);
        Assert.IsType<Role.Follower>(GetLatest(harness.Node.Transitions).State.Role);

        harness.Scheduler.AdvanceBy(10);
        Assert.IsType<Role.PreCandidate>(GetLatest(harness.Node.Transitions).State.Role);
    }

    [Fact]
    public void Heartbeats_move_the_deadline_without_a_new_timer_for_each()
    {
        var scheduler = new TimerCountingScheduler(new TestScheduler());
        var inputs = new Subject<Input>();
        using var node = RaftPipeline.Run(Boot, inputs, _ => Observable.Empty<Input>(), scheduler, Raft.Step).Subscribe();

        for (var round = 1UL; round <= 1_000; round++)
        {
            inputs.OnNext(FromS2(NodeHarness.CreateHeartbeat(term: 1, round)));
            scheduler.Time.AdvanceBy(TimeSpan.FromMilliseconds(10).Ticks);
        }

        // One timer per election timeout, and one each time that a new random timeout ends before the running timer.
        Assert.InRange(scheduler.TimerCount, 10_000 / 300, 150);
    }

    [Fact]
    public void Timer_that_fires_early_is_started_again()
    {
        var scheduler = new TimerCountingScheduler(new TestScheduler(), durationFactor: 0.9);
        var last = Boot;
        using var node = RaftPipeline.Run(Boot, Observable.Never<Input>(), _ => Observable.Empty<Input>(), scheduler, Raft.Step)
            .Subscribe(step => last = step);

        scheduler.Time.AdvanceTo(Boot.State.ElectionDeadline.SinceStart.Ticks + 100);

        Assert.IsType<Role.PreCandidate>(last.State.Role);
        Assert.True(scheduler.TimerCount > 1);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Many_effects_that_wait_for_a_write_do_not_overflow_the_stack()
    {
        var harness = new NodeHarness(ClusterConfiguration.Of(1, 2, 3)) { WriteDuration = TimeSpan.FromMilliseconds(100) };
        harness.AdvanceBy(151);

        for (var n = 0; n < 100_000; n++) harness.Receive(2, new RaftMessage.RequestVote(new Term(1), LogPosition.Zero));
        harness.AdvanceBy(101);

        Assert.Equal(100_000, harness.RecordedEffects.Count(effect => effect == "RequestVoteReply to S2"));
    }

    [Fact]
    public void First_tick_is_not_lost_if_the_start_takes_longer_than_the_first_deadline()
    {
        var scheduler = new TestScheduler();
        var boot = FoundedCluster.Boot(new NodeId(1), ClusterConfiguration.Of(1), NodeHarness.SeededSettings);
        var slowInputs = Observable.Create<Input>(_ =>
        {
            scheduler.AdvanceBy(TimeSpan.FromSeconds(1).Ticks);
            return () => { };
        });
        var last = boot;
        using var node = RaftPipeline.Run(boot, slowInputs, _ => Observable.Empty<Input>(), scheduler).Subscribe(step => last = step);

        scheduler.AdvanceBy(TimeSpan.FromSeconds(1).Ticks);

        Assert.IsType<Role.Candidate>(last.State.Role);
    }

    [Fact]
    public void Exception_of_a_step_ends_the_stream()
    {
        var scheduler = new TestScheduler();
        var inputs = new Subject<Input>();
        var observer = scheduler.CreateObserver<Transition>();
        using var node = RaftPipeline
            .Run(Boot, inputs, _ => Observable.Empty<Input>(), scheduler, (_, _) => throw new InvalidOperationException("no"))
            .Subscribe(observer);

        inputs.OnNext(new Input.Tick());
        scheduler.AdvanceBy(10);

        Assert.Equal("no", observer.Messages[^1].Value.Exception!.Message);
        Assert.False(inputs.HasObservers);
    }

    private static Input.Receive FromS2(RaftMessage message) =>
        new(new(2), message with { Sender = FoundedCluster.GetInfo(new(2), NodeHarness.SeededSettings) });

    private static Transition GetLatest(IObservable<Transition> transitions)
    {
        Transition latest = default;
        using var _ = transitions.Subscribe(step => latest = step);
        return latest;
    }

    /// <summary>Counts timers, and can fire them early.</summary>
    /// <param name="time">The virtual time.</param>
    /// <param name="durationFactor">A timer fires after this part of its duration.</param>
    private sealed class TimerCountingScheduler(TestScheduler time, double durationFactor = 1) : IScheduler, IServiceProvider
    {
        public TestScheduler Time => time;

        public int TimerCount { get; private set; }

        public DateTimeOffset Now => time.Now;

        public IDisposable Schedule<TState>(TState state, Func<IScheduler, TState, IDisposable> action) =>
            time.Schedule(state, action);

        public IDisposable Schedule<TState>(TState state, TimeSpan dueTime, Func<IScheduler, TState, IDisposable> action)
        {
            TimerCount++;
            return time.Schedule(state, dueTime * durationFactor, action);
        }

        public IDisposable Schedule<TState>(TState state, DateTimeOffset dueTime, Func<IScheduler, TState, IDisposable> action) =>
            Schedule(state, dueTime - Now, action);

        public object? GetService(Type serviceType) => ((IServiceProvider)time).GetService(serviceType);
    }
}
