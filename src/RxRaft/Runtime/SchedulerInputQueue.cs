using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Reactive.Subjects;

namespace RxRaft;

/// <summary>An input queue on an Rx scheduler: merges all inputs and processes them there. Each input is a batch of its own.</summary>
/// <param name="scheduler">A virtual-time scheduler, or one with a single thread.</param>
internal sealed class SchedulerInputQueue(IScheduler scheduler) : IInputQueue
{
    private readonly ISubject<Unit> batchCompleted = Subject.Synchronize(new Subject<Unit>());
    private readonly System.Threading.Lock gate = new();        // the storage may complete a write on its own thread
    private int nestingDepth = 1;                               // no batch completes before Open()

    public IObservable<Unit> BatchCompleted => batchCompleted;

    public IObservable<Input> ProcessInputs(InputSources inputSources, Func<MonotonicTime> now) => Observable.Create<Input>(observer =>
        inputSources.Local.AsEnumerable().Merge()
            .Merge(inputSources.Messages.SelectMany(messages => messages))
            .Merge(inputSources.OperatorRequests)
            .ObserveOn(scheduler)
            .Subscribe(
                input => RunExclusively(() => observer.OnNext(input with { At = now() })), observer.OnError, observer.OnCompleted));

    /// <inheritdoc/>
    /// <remarks>A nested call belongs to the batch of the outer one.</remarks>
    public void RunExclusively(Action action)
    {
        lock (gate)
        {
            nestingDepth++;
            try
            {
                action();
                if (nestingDepth == 1) batchCompleted.OnNext(Unit.Default);
            }
            finally
            {
                nestingDepth--;
            }
        }
    }

    public IDisposable Open()
    {
        lock (gate)
        {
            batchCompleted.OnNext(Unit.Default);
            nestingDepth--;
        }

        return Disposable.Empty;
    }
}
