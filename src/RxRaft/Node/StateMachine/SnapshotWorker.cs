using System.Buffers;
using System.IO;
using System.Reactive.Concurrency;
using System.Reactive.Linq;

namespace RxRaft;

/// <summary>Writes the snapshots of the state machines of a node, in the background.</summary>
/// <param name="storage">Stores the snapshots.</param>
/// <param name="scheduler">Writes snapshots while commands are being applied.</param>
internal sealed class SnapshotWorker(IStorage storage, IScheduler scheduler)
{
    /// <summary>A result that is dropped from one snapshot is dropped from the next ones too, until it expires.</summary>
    private readonly ReportLimit dropLimit = new(maxReportsPerPeriod: 1, TimeSpan.FromMinutes(10));

    /// <summary>Writes a snapshot. The given states are immutable, so later entries can be applied meanwhile.</summary>
    /// <returns>Emits <see cref="Input.SnapshotTaken"/> or <see cref="Input.SnapshotFailed"/>, after any report of results.</returns>
    public IObservable<Input> Take(IStateCopy[] states, LogPosition last, ClusterConfiguration configuration)
    {
        if (states is [var first, ..] && first.LastApplied != last.Index)
            throw new InvariantViolationException($"the snapshot at {last} has the state at {first.LastApplied}");

        Option<DroppedResults> dropped = None;
        foreach (var state in states) state.TakeSample();
        return Observable.Defer(() => storage.SaveSnapshot(last, configuration, writer => dropped = Write(states, last, writer)))
            .Do(_ => System.Array.ForEach(states, state => state.VerifyUnchanged()))
            .Do(snapshot => Verify(states, snapshot))
            .StartOn(scheduler)
            .ToInput()
            .SelectMany(result => Report(dropped, last.Index).Add(result));
    }

    private Seq<Input> Report(Option<DroppedResults> dropped, LogIndex index) =>
        dropped.Case is DroppedResults results && dropLimit.Count(scheduler.Now) is not null
            ? Seq1<Input>(ApplyReports.ForDroppedResults(index, results, wereRead: false))
            : [];

    private void Verify(IStateCopy[] states, Snapshot snapshot)
    {
        // If it is gone, a later snapshot from the leader has replaced it, and the node ignores it.
        using var stream = storage.OpenSnapshot(snapshot).Case as Stream;
        try
        {
            if (stream is null) return;

            var sections = SnapshotSections.Split(stream.AsLazySequence(), states.Length);
            for (var i = 0; i < states.Length; i++) states[i].Verify(sections[i]);
        }
        catch (StorageCorruptionException damage)
        {
            throw new SerializationLossException(damage.Message, damage);
        }
    }

    private static Option<DroppedResults> Write(IStateCopy[] states, LogPosition last, IBufferWriter<byte> writer)
    {
        try
        {
            return SnapshotSections.Write(states, writer);
        }
        catch (Exception failure) when (!SnapshotResults.IsRecoverable(failure))
        {
            // Every node comes to this state, so halting would stop the whole cluster. The log still has everything.
            throw new SerializationLossException($"the state at {last} cannot be written: {failure.Message}", failure);
        }
    }
}
