using System.Collections.Concurrent;
using System.Reactive;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Merges the inputs of a node, from any thread, into one sequence of batches. On real threads and in virtual time.</summary>
/// <remarks>
/// Adding an item to an idle queue starts a drain, on the same thread or on the scheduler. It also takes the items that arrive meanwhile.
/// So everything in the queue runs exclusively, and the node needs no locks. Rx's <c>Merge</c> would block each source during a step, and
/// <c>ObserveOn</c> does not tell when no more inputs wait, which is the moment to write and to send.
/// </remarks>
/// <param name="scheduler">Drains the queue, unless the thread that brings an input does so.</param>
internal sealed class InputQueue(IScheduler scheduler)
{
    private readonly ConcurrentQueue<Item> items = new([new Item.Work(() => { })]);     // keeps the queue busy until Open()
    private readonly ISubject<Unit> batchCompleted = Subject.Synchronize(new Subject<Unit>());
    private readonly TaskCompletionSource closeCompletion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IObserver<Input> observer = Observer.Create<Input>(_ => { });
    private Func<MonotonicTime> now = () => MonotonicTime.Zero;
    private MonotonicTime inputTime;
    private long pendingCount = 1;
    private volatile bool isClosed;

    /// <summary>Whether the thread that brings an input to an idle queue drains it. Waking another one takes longer than a step.</summary>
    public bool IsInline { get; init; }

    /// <summary>How long a batch may last while more inputs wait. The scheduler then runs the next one.</summary>
    public TimeSpan TimeSlice { get; init; } = TimeSpan.FromMicroseconds(200);

    /// <summary>Returns the delay and the size of the next scheduled batch. A simulation chooses them to imitate real threads.</summary>
    public Func<BatchPlan> PlanBatch { get; init; } = static () => BatchPlan.Immediate;

    /// <summary>Whether a batch stays open although the queue is empty. The replay of a simulation adds one input at a time.</summary>
    public Func<bool> ExpectsMore { get; init; } = static () => false;

    /// <summary>Emits when no more inputs wait, or the time slice is over. Queued writes then start, and messages are sent.</summary>
    public IObservable<Unit> BatchCompleted => batchCompleted;

    /// <summary>Emits all inputs, one at a time, each with its time. Starts when the queue is opened. Subscribe only once.</summary>
    /// <param name="messages">Messages from other nodes, in groups that have arrived together.</param>
    /// <param name="otherInputs">Requests, ticks, and the results of effects.</param>
    /// <param name="now">The node's clock. The time of an input may be before its step, but is never before its arrival.</param>
    public IObservable<Input> Merge(
        IObservable<Seq<Input.Receive>> messages, Seq<IObservable<Input>> otherInputs, Func<MonotonicTime> now)
    {
        this.now = now;
        return new MergedInputs(this, messages, otherInputs);
    }

    /// <summary>Runs an action between two steps, after the inputs that already wait.</summary>
    public void RunExclusively(Action action) => Enqueue(new Item.Work(action));

    /// <summary>Starts the first batch, at whose end the first writes of the node start.</summary>
    /// <returns>Dispose it to stop accepting inputs.</returns>
    public IDisposable Open()
    {
        StartBatch();
        return Disposable.Create(() => isClosed = true);
    }

    /// <summary>Stops accepting inputs, and drops those that wait.</summary>
    /// <returns>Completes when no thread drains the queue any more.</returns>
    public Task Close()
    {
        isClosed = true;
        Enqueue(new Item.Closed());
        return closeCompletion.Task;
    }

    private void Enqueue(Item item)
    {
        items.Enqueue(item);
        if (Interlocked.Increment(ref pendingCount) == 1) StartBatch();
    }

    /// <remarks>A closed queue only drops its items, and its scheduler may have stopped.</remarks>
    private void StartBatch()
    {
        if (IsInline || isClosed) Drain(long.MaxValue);
        else ScheduleBatch();
    }

    private void ScheduleBatch()
    {
        var (delay, maxItems) = PlanBatch();
        if (delay == TimeSpan.Zero) scheduler.Schedule(() => Drain(maxItems));
        else scheduler.Schedule(delay, () => Drain(maxItems));
    }

    /// <summary>Processes items on the current thread, until the queue is empty or this thread has done its share.</summary>
    private void Drain(long maxItems)
    {
        MonotonicTime? startedAt = null;
        while (true)
        {
            // A pass takes only the items counted here. If it took more, two threads could drain the queue at the same time.
            var count = Math.Clamp(maxItems, 1, Volatile.Read(ref pendingCount));
            maxItems -= count;
            inputTime = now();      // after the items have arrived, and before they have any effect
            startedAt ??= inputTime;
            for (var i = 0; i < count; i++) Process(Dequeue());

            var areMoreWaiting = Volatile.Read(ref pendingCount) > count;
            var mustYield = (maxItems <= 0 && !IsWorkNext()) || (areMoreWaiting && now() - startedAt > TimeSlice);
            if (mustYield || (!areMoreWaiting && !ExpectsMore())) Process(Item.EndOfBatch.Instance);
            if (Interlocked.Add(ref pendingCount, -count) == 0) return;
            if (mustYield) break;
        }

        ScheduleBatch();
    }

    /// <summary>The completion of an effect follows its result, and stays in the same batch.</summary>
    private bool IsWorkNext() => items.TryPeek(out var next) && next is Item.Work;

    /// <summary>Removes the next item. It has been counted, so at most its enqueueing is not finished yet.</summary>
    private Item Dequeue()
    {
        Item? item;
        while (!items.TryDequeue(out item)) { }
        return item;
    }

    private void Process(Item item)
    {
        try
        {
            switch (item)
            {
                case Item.Single(var input): Emit(input); break;
                case Item.Messages(var messages, var reader):
                    reader?.AddQueuedReads(-1);
                    for (var i = 0; i < messages.Count; i++) Emit(messages[i]);
                    break;
                case Item.Work(var action): if (!isClosed) action(); break;
                case Item.EndOfBatch: if (!isClosed) batchCompleted.OnNext(Unit.Default); break;
                case Item.Failure(var failure): Halt(failure); break;
                case Item.Closed: closeCompletion.TrySetResult(); break;
                default: throw Unreachable.Case(item);
            }
        }
        catch (Exception failure)
        {
            Halt(failure);
        }
    }

    private void Emit(Input input)
    {
        if (!isClosed) observer.OnNext(input with { At = inputTime });
    }

    private void Halt(Exception failure)
    {
        if (isClosed) return;

        isClosed = true;
        try
        {
            observer.OnError(failure);
        }
        catch (Exception)
        {
            // An observer threw when it was notified. The node has halted anyway.
        }
    }

    private void EnqueueInput(Input input) => Enqueue(new Item.Single(input));

    private void EnqueueFailure(Exception failure) => Enqueue(new Item.Failure(failure));

    private void EnqueueMessages(Seq<Input.Receive> messages)
    {
        ReaderThread.Current?.AddQueuedReads(1);
        Enqueue(new Item.Messages(messages, ReaderThread.Current));
    }

    /// <remarks>If its observer throws, the node halts. Rx's own <c>Create</c> would only unsubscribe.</remarks>
    private sealed class MergedInputs(InputQueue queue, IObservable<Seq<Input.Receive>> messages, Seq<IObservable<Input>> otherInputs)
        : IObservable<Input>
    {
        public IDisposable Subscribe(IObserver<Input> observer)
        {
            queue.observer = observer;
            var subscriptions = new CompositeDisposable();
            foreach (var source in otherInputs) subscriptions.Add(source.Subscribe(queue.EnqueueInput, queue.EnqueueFailure));
            subscriptions.Add(messages.Subscribe(queue.EnqueueMessages, queue.EnqueueFailure));
            return subscriptions;
        }
    }

    private closed record Item
    {
        public sealed record Single(Input Input) : Item;

        /// <summary>The messages from one read of a connection. Its thread pauses while too many of its reads wait.</summary>
        public sealed record Messages(Seq<Input.Receive> All, ReaderThread? Reader) : Item;

        public sealed record Work(Action Action) : Item;

        /// <summary>A source has failed, so the node halts.</summary>
        public sealed record Failure(Exception Reason) : Item;

        /// <summary>Follows the last item of each batch, without waiting in the queue.</summary>
        public sealed record EndOfBatch : Item
        {
            public static readonly EndOfBatch Instance = new();
        }

        /// <summary>Completes the task of <see cref="Close"/>, after all earlier items.</summary>
        public sealed record Closed : Item;
    }
}

/// <summary>When a batch of an <see cref="InputQueue"/> starts, and how large it may become.</summary>
/// <param name="Delay">The inputs that arrive during this time join the batch, as they do while a real thread waits for a CPU.</param>
/// <param name="MaxItems">At least 1. The batch ends after this many, as it does at the end of a real time slice.</param>
internal readonly record struct BatchPlan(TimeSpan Delay, long MaxItems)
{
    public static BatchPlan Immediate => new(TimeSpan.Zero, long.MaxValue);
}
