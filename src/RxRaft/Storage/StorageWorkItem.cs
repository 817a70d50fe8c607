using System.Threading.Tasks;

namespace RxRaft.Storage;

/// <summary>An operation that the storage thread executes, in the order of the requests.</summary>
internal closed record StorageWorkItem
{
    /// <summary>Makes a change durable.</summary>
    public sealed record PersistChange(Effect.Persist Change, IObserver<Unit> Subscriber) : StorageWorkItem;

    /// <summary>Appends a chunk of a snapshot that a leader sends.</summary>
    public sealed record WriteSnapshotChunk(Effect.WriteSnapshotChunk Chunk, IObserver<Unit> Subscriber) : StorageWorkItem;

    /// <summary>Reads the durable state.</summary>
    public sealed record RecoverState(TaskCompletionSource<PersistentState> Completion) : StorageWorkItem;

    /// <summary>Reports success.</summary>
    /// <param name="readState">Reads the durable state; called for <see cref="RecoverState"/> only.</param>
    public void Complete(Func<PersistentState> readState)
    {
        if (this is RecoverState recover)
        {
            try
            {
                recover.Completion.TrySetResult(readState());
            }
            catch (Exception exception)
            {
                recover.Completion.TrySetException(exception);
                throw;
            }

            return;
        }

        var observer = Observer;
        observer.OnNext(Unit.Default);
        observer.OnCompleted();
    }

    /// <summary>Reports that the operation failed.</summary>
    public void Fail(Exception exception)
    {
        if (this is RecoverState recover) recover.Completion.TrySetException(exception);
        else Observer.OnError(exception);
    }

    private IObserver<Unit> Observer => this switch
    {
        PersistChange persist => persist.Subscriber,
        WriteSnapshotChunk write => write.Subscriber,
        RecoverState => throw new InvalidOperationException($"{nameof(RecoverState)} has no observer"),
    };
}
