using System.Buffers;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Deserializes the parts of a snapshot, and compares them with the originals by value.</summary>
/// <param name="stateMachine">Has the serializers, and selects what is compared.</param>
/// <param name="maxBytes">
/// A larger state is only inspected, and not read back, because its copy needs too much memory; 0 turns both off. Results always are.
/// </param>
internal sealed class SnapshotVerifier<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> stateMachine, long maxBytes)
{
    /// <summary>Writes a snapshot. <see cref="VerifyState"/> must follow.</summary>
    /// <returns>The stored results that were left out, because they would not be restored.</returns>
    public Option<DroppedResults> Write(ReplicatedState<TState, TResult> state, IBufferWriter<byte> writer) =>
        ReplicatedStateFormat.Write(stateMachine, state, writer, VerifyResult);

    /// <summary>Writes a snapshot into memory, and checks it.</summary>
    /// <inheritdoc cref="Write" path="/returns"/>
    /// <inheritdoc cref="VerifyState" path="/exception"/>
    public Option<DroppedResults> VerifyInMemory(ReplicatedState<TState, TResult> state)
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
        var bytes = ReplicatedStateFormat.GetStateBytes(snapshot);
        if (bytes.Length > System.Array.MaxLength && !CanReadSequences(stateMachine.StateSerializer))
            throw new SerializationLossException("the state has more than 2 GB, so it cannot be read back: "
                + $"implement {nameof(ISerializer<>.DeserializeSequence)} in its serializer");
        if (maxBytes == 0) return;

        var dictionaries = new LargeDictionaries();
        var (digest, machineDependence) =
            Evaluate(() => ValueDigest.Inspect(stateMachine.GetComparedValue(state), "state", dictionaries), "state");
        if (machineDependence is not null) throw new SerializationLossException(machineDependence);
        if (bytes.Length > maxBytes) return;
        if (dictionaries.CanBeShared && ComputeDigestOfSharingCopy(bytes, dictionaries) == digest) return;

        var copy = Deserialize(stateMachine.StateSerializer, bytes, static (format, data) => format.DeserializeSequence(data), "state");
        if (Evaluate(() => ValueDigest.Compute(stateMachine.GetComparedValue(copy)), "state") == digest) return;

        const string Remedy = "correct the serializer or, if that member is only a cache, leave it out in GetComparedValue";
        throw new SerializationLossException(Evaluate(
            () => ValueDifference.DescribeLoss(stateMachine.GetComparedValue(state), stateMachine.GetComparedValue(copy), "state", Remedy),
            "state"));
    }

    /// <returns>Null if that fails. A whole copy then decides, and shows what differs.</returns>
    private ulong? ComputeDigestOfSharingCopy(ReadOnlySequence<byte> bytes, LargeDictionaries dictionaries)
    {
        try
        {
            var copy = dictionaries.ShareWith(() => stateMachine.StateSerializer.DeserializeSequence(bytes));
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
    private void VerifyResult(TResult result, ReadOnlyMemory<byte> bytes)
    {
        var own = bytes.ToArray();          // the buffer will be reused
        var copy = Deserialize(stateMachine.ResultSerializer, own, static (format, data) => format.Deserialize(data), "result");
        if (!AreKnownToBeEqual(result, copy)) CompareMembers(result, copy);
    }

    private static void CompareMembers(TResult result, TResult copy)
    {
        if (Evaluate(() => ValueDigest.ComputeForContent(result) == ValueDigest.ComputeForContent(copy), "result")) return;

        var path = Evaluate(() => ValueDifference.Find(result, copy, "result"), "result");
        throw new SerializationLossException(
            $"{path} is read back with another value: correct the serializer or, if that member is only a cache, leave it out in Equals");
    }

    private static bool AreKnownToBeEqual(TResult result, TResult copy)
    {
        try
        {
            return EqualityComparer<TResult>.Default.Equals(result, copy);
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
            throw new SerializationLossException(
                $"a copy of the {name} does not fit into the memory: add memory, or lower Snapshots:MaxVerifiedBytes", failure);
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
}
