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
        Effect.Persist change => ConfirmWrite(change, storage.Persist(change)),

        Effect.Send(var to, var message) => Send(to, message),
        Effect.SendSnapshotChunk chunk => SendChunk(chunk),
        Effect.WriteSnapshotChunk chunk => WriteChunk(chunk),

        Effect.Apply apply => EnqueueStateMachineWork(new StateMachineWorkItem.Apply(apply.Entries, apply.HoldsResults)),
        Effect.ReadResults(var peer, var results) => EnqueueStateMachineWork(new StateMachineWorkItem.ReadResults(peer, results)),
        Effect.ReleaseResults verdict => EnqueueStateMachineWork(new StateMachineWorkItem.ReleaseResults(verdict)),
        Effect.DiscardResults(var lastIndex) => EnqueueStateMachineWork(new StateMachineWorkItem.DiscardResults(lastIndex)),
        Effect.ExpectResults expected => EnqueueStateMachineWork(new StateMachineWorkItem.ExpectResults(expected.Build, expected.Results)),
        Effect.ReadStoredResults request => ReadStoredResults(request),
        Effect.ServeReads(var reads) => EnqueueStateMachineWork(new StateMachineWorkItem.Read(reads)),
        Effect.TakeSnapshot(var last, var configuration) =>
            EnqueueStateMachineWork(new StateMachineWorkItem.TakeSnapshot(last, configuration)),
        Effect.RestoreSnapshot(var snapshot) => RestoreSnapshot(snapshot),
        Effect.StopApplying(var problem) => EnqueueStateMachineWork(new StateMachineWorkItem.Stop(problem)),
        Effect.Answer(var request, var outcome) => AnswerRequest(request, outcome),
    };

    /// <summary>Emits <see cref="Input.Persisted"/> and completes at the first value of a write. Fails if it has no value.</summary>
    public static IObservable<Input> ConfirmWrite(Effect.Persist change, IObservable<Unit> write) => write
        .Any()
        .Select(Input (isDurable) => isDurable
            ? new Input.Persisted(change.CurrentTerm, change.VotedFor, change.LastLog)
            : throw new InvalidOperationException("IStorage.Persist completed without a value: emit one when the write is durable"));

    /// <summary>Sends a message. It is dropped if the transport does not know the receiver yet: for Raft, that is a lost message.</summary>
    private IObservable<Input> Send(NodeId to, RaftMessage message)
    {
        if (transport.IsKnownNode(to)) transport.Send(to, message);
        return Completed;
    }

    private IObservable<Input> WriteChunk(Effect.WriteSnapshotChunk chunk) =>
        Observable.Defer(() => storage.WriteSnapshotChunk(chunk)).FirstAsync()
            .Where(_ => chunk.IsAwaited).Select(_ => true)
            .Catch((Exception error) => SnapshotStore.DropsTransfer(error) ? Observable.Return(false) : Observable.Throw<bool>(error))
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

    /// <remarks>Not on the thread of the state machine, which may be busy with a large snapshot.</remarks>
    private IObservable<Input> ReadStoredResults(Effect.ReadStoredResults request)
    {
        var (build, results) = new StoredResults(storage, () => request.Cluster).ReadTail(request.LastIndex);
        return results.Count == 0 ? Completed : Observable.Return<Input>(new Input.StoredResultsRead(request.Peer, build, results));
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
