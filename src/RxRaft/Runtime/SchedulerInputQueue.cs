using System.Diagnostics.CodeAnalysis;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;

namespace RxRaft;

/// <summary>An input queue on an Rx scheduler: merges all inputs and processes them there. Each input is a batch of its own.</summary>
/// <param name="scheduler">A virtual-time scheduler, or one with a single thread.</param>
[SuppressMessage("Design", "CA1001", Justification = "The subject is never disposed, because a write may complete after the stop")]
internal sealed class SchedulerInputQueue(IScheduler scheduler) : IInputQueue
{
    private readonly Subject<Unit> batchCompleted = new();      // emits only within the lock
    private readonly System.Threading.Lock gate = new();        // the storage may complete a write on its own thread
    private int nestingDepth = 1;                               // no batch completes before Open()

    public IObservable<Unit> BatchCompleted => batchCompleted;

    public IObservable<Input> ProcessInputs(InputSources inputSources, Func<MonotonicTime> now) => Observable.Create<Input>(observer =>
    {
        var process = (Input input) => observer.OnNext(input with { At = now() });
        return inputSources.Local.Add(Flatten(inputSources.Messages)).Add(inputSources.OperatorRequests).AsEnumerable()
            .Merge()
            .ObserveOn(scheduler)
            .Subscribe(input => RunExclusively(process, input), observer.OnError, observer.OnCompleted);
    });

    /// <inheritdoc/>
    /// <remarks>A nested call belongs to the batch of the outer one.</remarks>
    public void RunExclusively(Action action) => RunExclusively(static run => run(), action);

    public IDisposable Open()
    {
        lock (gate)
        {
            batchCompleted.OnNext(Unit.Default);
            nestingDepth--;
        }

        return Disposable.Empty;
    }

    /// <remarks><c>SelectMany</c> would box each batch, and allocate an enumerator.</remarks>
    private static IObservable<Input> Flatten(IObservable<Seq<Input.Receive>> batches) => Observable.Create<Input>(observer =>
        batches.Subscribe(
            messages =>
            {
                for (var i = 0; i < messages.Count; i++) observer.OnNext(messages[i]);
            },
            observer.OnError, observer.OnCompleted));

    private void RunExclusively<T>(Action<T> action, T argument)
    {
        lock (gate)
        {
            nestingDepth++;
            try
            {
                action(argument);
                if (nestingDepth == 1) batchCompleted.OnNext(Unit.Default);
            }
            finally
            {
                nestingDepth--;
            }
        }
    }
}
