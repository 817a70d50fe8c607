using System.Buffers;
using System.IO;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Writes the snapshots of a state machine, in the background.</summary>
/// <param name="verifier">Serializes a state, and checks that it can be read back.</param>
/// <param name="storage">Stores the snapshots.</param>
/// <param name="scheduler">Writes snapshots while commands are being applied.</param>
internal sealed class SnapshotWorker<TState, TCommand, TResult>(
    SnapshotVerifier<TState, TCommand, TResult> verifier, IStorage storage, IScheduler scheduler)
{
    /// <summary>A result that is dropped from one snapshot is dropped from the next ones too, until it expires.</summary>
    private readonly ReportLimit dropLimit = new(maxReportsPerPeriod: 1, TimeSpan.FromMinutes(10));

    /// <summary>Writes a snapshot. The given state is immutable, so later entries can be applied meanwhile.</summary>
    /// <returns>Emits <see cref="Input.SnapshotTaken"/> or <see cref="Input.SnapshotFailed"/>, after any report of results.</returns>
    public IObservable<Input> Take(ReplicatedState<TState, TResult> state, LogPosition last, ClusterConfiguration configuration)
    {
        if (state.LastApplied != last.Index)
            throw new InvariantViolationException($"the snapshot at {last} has the state at {state.LastApplied}");

        Option<DroppedResults> dropped = None;
        var sample = verifier.SampleIfMutable(state.State);
        return Observable.Defer(() => storage.SaveSnapshot(last, configuration, writer => dropped = Write(state, last, writer)))
            .Do(_ => verifier.VerifyUnchanged(state.State, sample))
            .Do(snapshot => Verify(state.State, snapshot))
            .StartOn(scheduler)
            .ToInput()
            .SelectMany(result => Report(dropped, last.Index).Add(result));
    }

    private Seq<Input> Report(Option<DroppedResults> dropped, LogIndex index) =>
        dropped.Case is DroppedResults results && dropLimit.Count(scheduler.Now) is not null
            ? Seq1<Input>(ApplyReports.ForDroppedResults(index, results, wereRead: false))
            : [];

    private void Verify(TState state, Snapshot snapshot)
    {
        // If it is gone, a later snapshot from the leader has replaced it, and the node ignores it.
        using var stream = storage.OpenSnapshot(snapshot).Case as Stream;
        try
        {
            if (stream is not null) verifier.VerifyState(state, stream.AsLazySequence());
        }
        catch (StorageCorruptionException damage)
        {
            throw new SerializationLossException(damage.Message, damage);
        }
    }

    private Option<DroppedResults> Write(ReplicatedState<TState, TResult> state, LogPosition last, IBufferWriter<byte> writer)
    {
        try
        {
            return verifier.Write(state, writer);
        }
        catch (Exception failure) when (!SnapshotResults.IsRecoverable(failure))
        {
            // Every node comes to this state, so halting would stop the whole cluster. The log still has everything.
            throw new SerializationLossException($"the state at {last} cannot be written: {failure.Message}", failure);
        }
    }
}
