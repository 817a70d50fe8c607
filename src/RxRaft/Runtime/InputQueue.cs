using System.Collections.Concurrent;
using System.Reactive;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>The input queue of a node on real threads. The thread that delivers an input also processes it, if the queue is idle.</summary>
/// <remarks>
/// A thread enqueues its input. If no thread drains the queue, this thread does, including the inputs that others add meanwhile. If another
/// thread is draining, that one also processes the new input. So there is no lock, and no thread has to be woken, which would take longer
/// than a step.
/// </remarks>
/// <param name="timeSlice">How long a thread drains the queue before it leaves the rest to <paramref name="nextThread"/>.</param>
/// <param name="nextThread">The node's own thread, which does not depend on the thread pool.</param>
internal sealed class InputQueue(TimeSpan timeSlice, IScheduler nextThread) : IInputQueue
{
    private readonly ConcurrentQueue<object> queuedItems = new([new ReceivedMessages([], null)]);  // an empty item for Open() to drain
    private readonly ISubject<Unit> batchCompleted = Subject.Synchronize(new Subject<Unit>());
    private readonly TaskCompletionSource closeCompletion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IObserver<Input> inputObserver = Observer.Create<Input>(_ => { });
    private Func<MonotonicTime> now = () => MonotonicTime.Zero;
    private MonotonicTime inputTime;
    private long pendingCount = 1;       // counts the first item
    private volatile bool closed;

    public IObservable<Unit> BatchCompleted => batchCompleted;

    /// <inheritdoc/>
    /// <remarks>
    /// Inputs that are processed in one pass have the same time: that of the beginning of the pass, when all of them had arrived.
    /// </remarks>
    public IObservable<Input> ProcessInputs(InputSources inputSources, Func<MonotonicTime> now)
    {
        this.now = now;
        return new InputObservable(this, inputSources);
    }

    public void RunExclusively(Action action) => Enqueue(action);

    public IDisposable Open()
    {
        Drain();
        return Disposable.Create(() => closed = true);
    }

    /// <summary>Stops accepting inputs.</summary>
    /// <returns>Completes when no thread drains the queue any more.</returns>
    public Task Close()
    {
        closed = true;
        Enqueue(closeCompletion);
        return closeCompletion.Task;
    }

    private void Fail(Exception reason) => RunExclusively(() => inputObserver.OnError(reason));

    /// <summary>
    /// Queues an item of a type that <see cref="ProcessItem"/> accepts. The thread that raises the pending count from 0 drains the queue.
    /// </summary>
    private void Enqueue(object item)
    {
        queuedItems.Enqueue(item);
        if (Interlocked.Increment(ref pendingCount) == 1) Drain();
    }

    /// <summary>Processes items on the current thread until the queue is empty or the time slice is over.</summary>
    private void Drain()
    {
        MonotonicTime? startedAt = null;
        while (true)
        {
            // This pass takes only the items counted here. If it took more, two threads could drain the queue at the same time.
            var count = Volatile.Read(ref pendingCount);
            inputTime = now();      // after the items have arrived, and before they have any effect
            startedAt ??= inputTime;
            var isTimeSliceOver = ProcessItems(count, startedAt.Value);
            if (Interlocked.Add(ref pendingCount, -count) == 0) break;
            if (!isTimeSliceOver) continue;

            nextThread.Schedule(Drain);
            break;
        }
    }

    /// <summary>Processes a number of items. If no more have arrived, also ends the batch, so that writes and sends start.</summary>
    /// <returns>Whether this thread's time slice is over. Then the batch has ended, too.</returns>
    private bool ProcessItems(long count, MonotonicTime startedAt)
    {
        var remaining = count;
        try
        {
            while (remaining > 0)
            {
                remaining--;
                ProcessItem(Dequeue());
            }

            var isTimeSliceOver = Volatile.Read(ref pendingCount) > count && now() - startedAt > timeSlice;
            if (isTimeSliceOver || Volatile.Read(ref pendingCount) == count) batchCompleted.OnNext(Unit.Default);
            return isTimeSliceOver;
        }
        catch (Exception failure)
        {
            Halt(remaining, failure);
            return false;
        }
    }

    /// <summary>Closes the queue after an exception, and reports it. The remaining items of the pass are removed without effect.</summary>
    private void Halt(long remaining, Exception failure)
    {
        closed = true;
        for (; remaining > 0; remaining--) ProcessItem(Dequeue());
        try
        {
            inputObserver.OnError(failure);
        }
        catch (Exception)
        {
            // An observer threw when it was notified. The node has halted anyway.
        }
    }

    /// <summary>Removes the next item. It has been counted, so at most its enqueueing is not finished yet.</summary>
    private object Dequeue()
    {
        object? item;
        while (!queuedItems.TryDequeue(out item)) { }
        return item;
    }

    private void ProcessItem(object item)
    {
        if (item == closeCompletion) closeCompletion.TrySetResult();
        if (item is ReceivedMessages { Reader: { } reader }) reader.AddQueuedReads(-1);
        if (closed) return;

        if (item is Input input) EmitInput(input);
        else if (item is Action action) action();
        else if (item is ReceivedMessages(var messages, _)) for (var i = 0; i < messages.Count; i++) EmitInput(messages[i]);
    }

    private void EmitInput(Input input) => inputObserver.OnNext(input with { At = inputTime });

    private void EnqueueMessages(Seq<Input.Receive> messages)
    {
        ReaderThread.Current?.AddQueuedReads(1);
        Enqueue(new ReceivedMessages(messages, ReaderThread.Current));
    }

    /// <summary>
    /// Subscribes the queue to all input sources. If its observer throws, the node halts; Rx's own Create would unsubscribe.
    /// </summary>
    private sealed class InputObservable(InputQueue queue, InputSources inputSources) : IObservable<Input>
    {
        public IDisposable Subscribe(IObserver<Input> observer)
        {
            queue.inputObserver = observer;
            var subscriptions = new CompositeDisposable();
            foreach (var source in inputSources.Local.Add(inputSources.OperatorRequests))
                subscriptions.Add(source.Subscribe(queue.Enqueue, queue.Fail));
            subscriptions.Add(inputSources.Messages.Subscribe(queue.EnqueueMessages, queue.Fail));
            return subscriptions;
        }
    }

    /// <summary>The messages from one read of a connection, and the thread that read them, if it is a <see cref="ReaderThread"/>.</summary>
    private sealed record ReceivedMessages(Seq<Input.Receive> Messages, ReaderThread? Reader);
}
