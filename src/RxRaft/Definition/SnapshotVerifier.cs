using System.Buffers;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Deserializes the parts of a snapshot, and compares them with the originals by value.</summary>
/// <param name="stateMachine">Has the serializers, and selects what is compared.</param>
/// <param name="maxBytes">
/// A larger state is only inspected, and not read back; 0 turns both off. With null, a state that cannot be read back for lack of memory
/// is refused. Results are always read back.
/// </param>
/// <param name="memoryBytes">The memory of the process; by default what the garbage collector may use.</param>
internal sealed class SnapshotVerifier<TState>(IStateMachine<TState> stateMachine, long? maxBytes, long? memoryBytes = null)
{
    private const string MemoryAdvice = "add memory, or set Snapshots:MaxVerifiedBytes to use larger snapshots without this check";

    private long TotalMemory => memoryBytes ?? GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Returns a digest that changes when the state is changed in place; null if its types prevent that.</summary>
    public ulong? SampleIfMutable(TState state)
    {
        try
        {
            return stateMachine.AllowsMutableTypes ? ValueDigest.Sample(stateMachine.GetComparedValue(state)).Digest : null;
        }
        catch (Exception)
        {
            return null;        // VerifyState runs the same code, and reports the cause
        }
    }

    /// <param name="sample">From <see cref="SampleIfMutable"/>, before the next command was applied.</param>
    /// <exception cref="SerializationLossException">The snapshot may contain later commands, which a restart would apply again.</exception>
    public void VerifyUnchanged(TState state, ulong? sample)
    {
        if (SampleIfMutable(state) != sample)
            throw new SerializationLossException(
                "the state was changed in place while it was written: Apply and all readers must copy an object before they change it");
    }

    /// <summary>Estimates the bytes that a state needs when it is read from a snapshot.</summary>
    public long Measure(TState state)
    {
        var compared = stateMachine.GetComparedValue(state);
        var size = ValueDigest.Inspect(compared, "state").Size.Whole;
        if (compared is TState) return size;

        // The compared value may be only a hash. The rest is not walked, because it may be a cache that other threads change.
        var counter = new SegmentedBuffer(0);
        stateMachine.StateSerializer.Serialize(state, counter);
        return counter.Length > size ? sizeof(char) * counter.Length : size;
    }

    /// <summary>Writes a snapshot. <see cref="VerifyState"/> must follow.</summary>
    /// <returns>The stored results that were left out, because they would not be restored.</returns>
    /// <exception cref="SerializationLossException">The state uses something of a higher level, so a rollback would fail.</exception>
    /// <inheritdoc cref="ReplicatedStateFormat.Write" path="/param[@name='build']"/>
    public Option<DroppedResults> Write(ReplicatedState<TState> state, IBufferWriter<byte> writer, uint build = 0)
    {
        var level = Math.Max(state.FeatureLevel, stateMachine.MinFeatureLevel);
        if (stateMachine.Contract.State.HighestLevel > level && Inspect(state.State, level).DescribePrematureUse(level) is { } problem)
            throw new SerializationLossException(problem);

        return ReplicatedStateFormat.Write(stateMachine, state, writer, VerifyResult, build);
    }

    /// <summary>Checks the result of <c>UpgradeState</c> against the contract of its level.</summary>
    /// <exception cref="SerializationLossException">The state uses something that does not exist at that level.</exception>
    public void VerifyLevel(TState state, int level)
    {
        var contract = stateMachine.Contract;
        if (contract.State.HighestLevel <= level && contract.FirstValueRemoval > level) return;

        var data = Inspect(state, level);
        if ((data.DescribePrematureUse(level) ?? data.DescribeUseAfterRemoval(level)) is { } problem)
            throw new SerializationLossException(problem);
    }

    /// <summary>Writes a snapshot into memory, and checks it.</summary>
    /// <inheritdoc cref="Write" path="/returns"/>
    /// <inheritdoc cref="VerifyState" path="/exception"/>
    public Option<DroppedResults> VerifyInMemory(ReplicatedState<TState> state)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var dropped = Write(state, buffer);
        VerifyState(state.State, new(buffer.WrittenMemory));
        return dropped;
    }

    /// <summary>Checks the state in the bytes of a snapshot.</summary>
    /// <exception cref="SerializationLossException">The state would not be restored from them.</exception>
    public void VerifyState(TState state, ReadOnlySequence<byte> snapshot)
    {
        var (bytes, pages) = ReplicatedStateFormat.GetStateBytes(snapshot);
        var (serializer, shared) = (stateMachine.StateSerializer, new LargeDictionaries());
        if (pages is { } section && serializer is SystemTextJsonSerializer<TState> json)
            Verify(state, new(bytes.Length, () => json.DeserializeWithPages(bytes, section, shared.Tables), SharesTables: true), shared);
        else
            Verify(state, new(bytes.Length, () => serializer.DeserializeSequence(bytes), SharesTables: false), shared);
    }

    /// <summary>Checks a state as a snapshot would, without writing one. Above a sixteenth of the memory, it is not read back.</summary>
    /// <exception cref="SerializationLossException">The snapshot would be refused.</exception>
    public void VerifyWithoutSnapshot(TState state)
    {
        var buffer = new SegmentedBuffer(Math.Min(maxBytes ?? long.MaxValue, TotalMemory / 16));
        var read = stateMachine.StateSerializer.WriteForCopy(state, buffer);
        Verify(state, new(buffer.Length, buffer.Complete() is { } bytes ? () => read(bytes) : null, SharesTables: true), new());
    }

    private StoredData Inspect(TState state, int level) =>
        StoredData.Inspect(stateMachine.StateSerializer, state, stateMachine.Contract.State, level);

    /// <param name="dictionaries">Gets the parts of the state that its copy can share, before that is read.</param>
    private void Verify(TState state, Written written, LargeDictionaries dictionaries)
    {
        var (length, read, sharesTables) = written;
        if (length > System.Array.MaxLength && !CanReadSequences(stateMachine.StateSerializer))
            throw new SerializationLossException("the state has more than 2 GB, so it cannot be read back: "
                + $"implement {nameof(ISerializer<>.DeserializeSequence)} in its serializer");
        if (maxBytes == 0) return;

        using var tables = new TableScope(stateMachine.JsonOptions);
        var (digest, machineDependence, copySize) =
            Evaluate(() => ValueDigest.Inspect(stateMachine.GetComparedValue(state), "state", dictionaries), "state");
        if (machineDependence is not null) throw new SerializationLossException(machineDependence);
        if (length > maxBytes) return;

        var sharedBytes = sharesTables ? dictionaries.TableBytes : 0;
        (copySize, length) = (copySize - CopySize.Of(sharedBytes), length - sharedBytes);
        if (dictionaries.CanBeShared && stateMachine.StateSerializer is SystemTextJsonSerializer<TState>)
        {
            RequireMemory(copySize.Sharing, "the state cannot be read back", MemoryAdvice);
            if (read is null || ComputeDigestOfSharingCopy(read, dictionaries) == digest) return;

            RequireMemory(copySize.Whole, "the state seems to be read back differently", "add memory, so that this alarm names the member");
        }
        else
        {
            // The compared value may be only a part of the state.
            RequireMemory(Math.Max(copySize.Whole, length), "the state cannot be read back", MemoryAdvice);
        }

        if (read is null) return;

        var copy = Deserialize(stateMachine.StateSerializer, read, static (_, readCopy) => readCopy(), "state");
        if (Evaluate(() => ValueDigest.Compute(stateMachine.GetComparedValue(copy)), "state") == digest) return;

        throw new SerializationLossException(Evaluate(
            () => ValueDifference.DescribeLoss(stateMachine.GetComparedValue(state), stateMachine.GetComparedValue(copy)), "state"));
    }

    /// <summary>A full heap could make any thread of the process fail. The other two thirds are for the state itself and the log.</summary>
    private void RequireMemory(long copyBytes, string problem, string remedy)
    {
        if (maxBytes is not null) return;

        var total = TotalMemory;
        if (total > 0 && copyBytes > total / 3)
            throw new SerializationLossException(TextFormat.Invariant(
                $"{problem}: a copy needs about {copyBytes >> 20} MiB, more than a third of the {total >> 20} MiB of memory; {remedy}"));
    }

    /// <returns>Null if that fails. A whole copy then decides, and shows what differs.</returns>
    private ulong? ComputeDigestOfSharingCopy(Func<TState> read, LargeDictionaries dictionaries)
    {
        try
        {
            var copy = dictionaries.ShareWith(read);
            return ValueDigest.CreateForCopies(dictionaries).ComputeForCopy(stateMachine.GetComparedValue(copy));
        }
        catch (Exception)
        {
            return null;
        }
    }

    private static bool CanReadSequences(ISerializer<TState> serializer) =>
        serializer.GetType().GetInterfaceMap(typeof(ISerializer<TState>)).TargetMethods.All(method => !method.DeclaringType!.IsInterface);

    // A snapshot can have thousands of results, and their own equality is much faster.
    private void VerifyResult(RaftResult result, ReadOnlyMemory<byte> bytes)
    {
        var own = bytes.ToArray();          // the buffer will be reused
        var copy = Deserialize(stateMachine.ResultSerializer, own, static (format, data) => format.Deserialize(data), "result");
        if (!AreKnownToBeEqual(result, copy)) CompareMembers(result, copy);
    }

    private static void CompareMembers(RaftResult result, RaftResult copy)
    {
        if (Evaluate(() => ValueDigest.ComputeForContent(result) == ValueDigest.ComputeForContent(copy), "result")) return;

        var path = Evaluate(() => ValueDifference.Find(result.Value, copy.Value, "result"), "result");
        throw new SerializationLossException(
            $"{path} is read back with another value: correct the serializer or, if that member is only a cache, leave it out in Equals");
    }

    private static bool AreKnownToBeEqual(RaftResult result, RaftResult copy)
    {
        try
        {
            return EqualityComparer<RaftResult>.Default.Equals(result, copy);
        }
        catch (Exception)                           // the members decide instead
        {
            return false;
        }
    }

    private static T Deserialize<T, TBytes>(ISerializer<T> serializer, TBytes bytes, Func<ISerializer<T>, TBytes, T> read, string name)
    {
        try
        {
            return read(serializer, bytes);
        }
        catch (OutOfMemoryException failure)
        {
            throw new SerializationLossException($"a copy of the {name} does not fit into the memory: {MemoryAdvice}", failure);
        }
        catch (Exception failure)
        {
            throw new SerializationLossException($"the {name} cannot be read back: {failure.Message}", failure);
        }
    }

    private static T Evaluate<T>(Func<T> comparison, string name)
    {
        try
        {
            return comparison();
        }
        catch (Exception failure)                   // an incomplete copy can make any code of the application throw
        {
            throw new SerializationLossException($"the {name} cannot be read back and compared: {failure.Message}", failure);
        }
    }

    /// <summary>A serialized state.</summary>
    /// <param name="Read">Reads it back; null to stop before that.</param>
    private readonly record struct Written(long Length, Func<TState>? Read, bool SharesTables);
}
