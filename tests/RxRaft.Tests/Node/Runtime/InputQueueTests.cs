using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Tests;

/// <summary>The input queue on real threads, and in virtual time where other threads drain it.</summary>
public sealed class InputQueueTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TimeSlice = TimeSpan.FromMicroseconds(200);

    private readonly EventLoop nodeScheduler = new("node");
    private readonly Subject<Input> internalInputs = new();
    private readonly Subject<Seq<Input.Receive>> messages = new();
    private readonly Subject<Input> clientRequests = new();
    private MonotonicTime now;

    public void Dispose() => nodeScheduler.Dispose();

    [Fact]
    public void Idle_queue_processes_an_input_on_the_thread_that_delivers_it()
    {
        var (_, processed) = Open(input => (input, Environment.CurrentManagedThreadId));

        internalInputs.OnNext(new Input.Tick());

        Assert.Equal([(new Input.Tick(), Environment.CurrentManagedThreadId)], processed);
    }

    [Fact]
    public void Batch_includes_inputs_that_arrive_during_its_steps()
    {
        var (queue, processed) = Open(input =>
        {
            if (input is not Input.Applied) return input;

            Task.Run(() => internalInputs.OnNext(new Input.Tick())).Wait();     // the other thread only enqueues it
            messages.OnNext(Seq(Message(1), Message(2)));
            return input;
        });
        var processedAtCompletions = 0;
        queue.BatchCompleted.Subscribe(_ => processedAtCompletions += processed.Count);

        internalInputs.OnNext(new Input.Applied(new LogIndex(7)));

        Assert.Equal([new Input.Applied(new LogIndex(7)), new Input.Tick(), Message(1), Message(2)], processed);
        Assert.Equal(4, processedAtCompletions);
    }

    [Fact]
    public async Task Inputs_from_many_threads_are_processed_one_at_a_time_and_in_order()
    {
        const int CountPerSource = 20_000;
        var (current, maximum, remaining) = (0, 0, 3 * CountPerSource);
        var allProcessed = new TaskCompletionSource();
        var (queue, processed) = Open(input =>
        {
            maximum = Math.Max(maximum, Interlocked.Increment(ref current));
            remaining -= input is Input.Propose propose ? propose.Proposals.Count : 1;
            Interlocked.Decrement(ref current);
            return input;
        }, timeSlice: TimeSlice);
        queue.BatchCompleted.Subscribe(_ =>
        {
            if (remaining == 0) allProcessed.TrySetResult();
        });

        await Task.WhenAll(
            Task.Run(() => Range(0, CountPerSource).Iter(n => internalInputs.OnNext(new Input.Applied(new LogIndex((ulong)n))))),
            Task.Run(() => Range(0, CountPerSource).Iter(n => messages.OnNext(Seq1(Message((ulong)n))))),
            Task.Run(() => Range(0, CountPerSource).Iter(n => clientRequests.OnNext(new Input.Propose(Seq1(CreateProposal((ulong)n)))))));
        await allProcessed.Task.WaitAsync(Timeout);

        Assert.Equal(1, maximum);
        Assert.Equal(CountPerSource, processed.OfType<Input.Applied>().Count());
        Assert.Equal(Enumerable.Range(0, CountPerSource).Select(n => (ulong)n),
            processed.OfType<Input.Receive>().Select(input => input.Message.Term.Value));
        Assert.Equal(Enumerable.Range(0, CountPerSource).Select(n => (ulong)n),
            processed.OfType<Input.Propose>().SelectMany(input => input.Proposals).Select(proposal => proposal.Request.Sequence));
    }

    [Fact]
    public async Task Inputs_are_processed_only_while_the_queue_is_open()
    {
        var queue = CreateQueue();
        var processed = new List<Input>();
        using var _ = Merge(queue).Subscribe(processed.Add);

        internalInputs.OnNext(new Input.Tick());
        Assert.Empty(processed);

        queue.Open();
        Assert.Single(processed);

        await queue.Close().WaitAsync(Timeout);
        internalInputs.OnNext(new Input.Tick());
        Assert.Single(processed);
    }

    [Fact]
    public void Queue_can_be_closed_after_an_exception_in_the_middle_of_a_batch()
    {
        var (queue, _) = Open<Input>(_ => throw new InvalidOperationException("no"));
        queue.RunExclusively(() =>
        {
            internalInputs.OnNext(new Input.Tick());
            internalInputs.OnNext(new Input.Tick());
            messages.OnNext(Seq1(Message(1)));
        });

        Assert.True(queue.Close().IsCompleted);
    }

    [Fact]
    public void Exception_of_an_observer_ends_the_stream_and_does_not_reach_the_source()
    {
        var queue = CreateQueue();
        Exception? reason = null;
        using var _ = Merge(queue)
            .Subscribe(_ => throw new InvalidOperationException("no"), failure => reason = failure);
        queue.Open();

        internalInputs.OnNext(new Input.Tick());

        Assert.Equal("no", reason?.Message);
    }

    [Fact]
    public void Failure_of_a_source_ends_the_stream()
    {
        var queue = CreateQueue();
        Exception? reason = null;
        using var _ = Merge(queue).Subscribe(_ => { }, failure => reason = failure);
        queue.Open();

        internalInputs.OnError(new InvalidOperationException("the storage has failed"));

        Assert.Equal("the storage has failed", reason?.Message);
    }

    [Fact]
    public void Inputs_of_a_batch_have_the_same_time_which_is_not_before_their_arrival()
    {
        now = MonotonicTime.Zero + TimeSpan.FromSeconds(1);
        var (_, times) = Open(input =>
        {
            now += TimeSpan.FromSeconds(1);
            if (input is Input.Applied) messages.OnNext(Seq(Message(1), Message(2)));       // arrive after the batch has started
            return input.At;
        });
        var first = now;

        internalInputs.OnNext(new Input.Applied(new LogIndex(7)));

        Assert.Equal([first, first + TimeSpan.FromSeconds(1), first + TimeSpan.FromSeconds(1)], times);
    }

    [Fact]
    public void Thread_leaves_the_queue_to_another_thread_after_its_time_slice()
    {
        var (nextThread, processed) = (new TestScheduler(), 0);
        var queue = new InputQueue(nextThread) { IsInline = true };
        Merge(queue).Subscribe(_ =>
        {
            now += TimeSlice * 0.75;
            if (++processed < 3) internalInputs.OnNext(new Input.Tick());
        });
        queue.Open();

        internalInputs.OnNext(new Input.Tick());
        Assert.Equal(2, processed);

        nextThread.Start();
        Assert.Equal(3, processed);
    }

    [Fact]
    public void Inputs_that_wait_for_the_scheduler_form_one_batch() => Assert.Equal([5], GetBatchSizes(BatchPlan.Immediate, gap: 0));

    [Fact]
    public void Batch_ends_after_the_planned_number_of_items() => Assert.Equal([2, 2, 1], GetBatchSizes(new(TimeSpan.Zero, 2), gap: 0));

    [Fact]
    public void Inputs_that_arrive_during_the_planned_delay_join_the_batch() =>
        Assert.Equal([3, 2], GetBatchSizes(new(TimeSpan.FromTicks(25), long.MaxValue), gap: 10));

    /// <summary>Sends five inputs in virtual time, with a number of ticks between them.</summary>
    private List<int> GetBatchSizes(BatchPlan plan, int gap)
    {
        var (scheduler, sizes, size) = (new TestScheduler(), new List<int>(), 0);
        var queue = new InputQueue(scheduler) { PlanBatch = () => plan };
        Merge(queue).Subscribe(_ => size++);
        queue.Open();
        scheduler.Start();
        queue.BatchCompleted.Subscribe(_ => sizes.Add(Interlocked.Exchange(ref size, 0)));

        for (var i = 0; i < 5; i++)
        {
            internalInputs.OnNext(new Input.Tick());
            scheduler.AdvanceBy(gap);
        }

        scheduler.Start();
        return sizes;
    }

    private IObservable<Input> Merge(InputQueue queue) =>
        queue.Merge(messages, Seq<IObservable<Input>>(internalInputs, clientRequests), () => now);

    private InputQueue CreateQueue(TimeSpan? timeSlice = null) =>
        new(nodeScheduler) { IsInline = true, TimeSlice = timeSlice ?? TimeSpan.MaxValue };

    /// <summary>Opens a queue whose inputs are processed by the given function, and returns its results.</summary>
    private (InputQueue Queue, List<T> Results) Open<T>(Func<Input, T> process, TimeSpan? timeSlice = null)
    {
        var (queue, results) = (CreateQueue(timeSlice), new List<T>());
        Merge(queue).Subscribe(input => results.Add(process(input)));
        queue.Open();
        return (queue, results);
    }

    internal static RequestId CreateRequestId(ulong number) => new(new SessionId(9), number);

    internal static Proposal CreateProposal(ulong number) => new(new Payload.Command(CreateRequestId(number), number, default));

    private static Input.Receive Message(ulong term) => new(new NodeId(2), NodeHarness.CreateHeartbeat(term, round: 1));
}
