using System.IO;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Performs a node's effects with its transport, storage, state machine and pending requests.</summary>
/// <param name="transport">Sends messages.</param>
/// <param name="storage">Stores term, vote, log and snapshots.</param>
/// <param name="stateMachine">Queues work for the state machine, which runs it in order on its own scheduler.</param>
/// <param name="requests">Completes the requests that were made at this node.</param>
internal sealed class EffectInterpreter(
    ITransport transport, IStorage storage, IObserver<StateMachineWorkItem> stateMachine, PendingRequests requests)
{
    /// <summary>
    /// The result of an effect that is already done and produces no input. <see cref="EffectRunner"/> recognizes it by reference.
    /// </summary>
    public static readonly IObservable<Input> Completed = Observable.Empty<Input>();

    /// <summary>
    /// Performs one effect and returns the inputs that it produces. Called when the effect may start. The caller subscribes at once.
    /// </summary>
    public IObservable<Input> Perform(Effect effect) => effect switch
    {
        Effect.Persist change => new CompletionObservable<Input>(
            storage.Persist(change), new Input.Persisted(change.CurrentTerm, change.VotedFor, change.LastLog)),

        Effect.Send(var to, var message) => Send(to, message),
        Effect.SendSnapshotChunk chunk => SendChunk(chunk),
        Effect.WriteSnapshotChunk chunk => WriteChunk(chunk),

        Effect.Apply(var entries) => EnqueueStateMachineWork(new StateMachineWorkItem.Apply(entries)),
        Effect.ServeReads(var reads) => EnqueueStateMachineWork(new StateMachineWorkItem.Read(reads)),
        Effect.TakeSnapshot(var last, var configuration) =>
            EnqueueStateMachineWork(new StateMachineWorkItem.TakeSnapshot(last, configuration)),
        Effect.RestoreSnapshot(var snapshot) => RestoreSnapshot(snapshot),
        Effect.Answer(var request, var outcome) => AnswerRequest(request, outcome),
        _ => throw Unreachable.Case(effect),
    };

    /// <summary>Sends a message. It is dropped if the transport does not know the receiver yet: for Raft, that is a lost message.</summary>
    private IObservable<Input> Send(NodeId to, RaftMessage message)
    {
        if (transport.IsKnownNode(to)) transport.Send(to, message);
        return Completed;
    }

    private IObservable<Input> WriteChunk(Effect.WriteSnapshotChunk chunk) =>
        Observable.Defer(() => storage.WriteSnapshotChunk(chunk)).FirstAsync()
            .Where(_ => chunk.IsAwaited).Select(_ => true)
            .Catch((DiskFullException _) => Observable.Return(false))
            .Select(isStored => new Input.SnapshotChunkEnded(isStored, chunk.IsAwaited));

    /// <remarks>A chunk of a damaged snapshot counts as a lost message. The storage reports the damage.</remarks>
    private IObservable<Input> SendChunk(Effect.SendSnapshotChunk chunk)
    {
        using var stream = storage.OpenSnapshot(chunk.Snapshot).Case as Stream;
        try
        {
            return stream is null ? Completed : Send(chunk.To, chunk.ToMessage(stream.ReadRange(chunk.Offset, chunk.Length)));
        }
        catch (StorageCorruptionException)
        {
            return Completed;
        }
    }

    /// <summary>Opens the snapshot now, before a later write can replace it, and then queues the restore.</summary>
    private IObservable<Input> RestoreSnapshot(Snapshot snapshot) => storage.OpenSnapshot(snapshot).Case is Stream stream
        ? EnqueueStateMachineWork(new StateMachineWorkItem.Restore(snapshot, stream))
        : throw new InvalidOperationException($"The storage does not have its current snapshot, at {snapshot.LastIncluded}");

    private IObservable<Input> EnqueueStateMachineWork(StateMachineWorkItem work)
    {
        stateMachine.OnNext(work);
        return Completed;
    }

    private IObservable<Input> AnswerRequest(RequestId request, RequestOutcome outcome)
    {
        requests.Answer(request, outcome);
        return Completed;
    }
}

/// <summary>Emits a given value, and completes, when an operation is done.</summary>
/// <param name="operation">
/// The operation. It is done when it emits its first value. Completing without a value is an error.
/// </param>
/// <param name="result">The value to emit.</param>
internal sealed class CompletionObservable<T>(IObservable<Unit> operation, T result) : IObservable<T>
{
    public IDisposable Subscribe(IObserver<T> observer) => operation.Subscribe(new CompletionObserver(observer, result));

    private sealed class CompletionObserver(IObserver<T> observer, T result) : IObserver<Unit>
    {
        private bool ended;

        public void OnNext(Unit value)
        {
            if (ended) return;

            ended = true;
            observer.OnNext(result);
            observer.OnCompleted();
        }

        public void OnError(Exception error)
        {
            if (ended) return;

            ended = true;
            observer.OnError(error);
        }

        public void OnCompleted()
        {
            if (!ended) OnError(new InvalidOperationException("The operation completed without a value, so it was not done"));
        }
    }
}
