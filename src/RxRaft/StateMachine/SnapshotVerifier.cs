using System.Buffers;
using System.Collections.Generic;

namespace RxRaft;

/// <summary>Deserializes the parts of a snapshot while it is written, and compares them with the originals by value.</summary>
/// <remarks>
/// It uses the bytes that are in memory anyway. The checksums of the storage cover their way to the disk and back.
/// </remarks>
/// <param name="stateMachine">Has the serializers, and selects what is compared.</param>
/// <param name="maxBytes">
/// A larger state is only inspected, and not read back, because its copy needs too much memory; 0 turns both off. Results always are.
/// </param>
internal sealed class SnapshotVerifier<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> stateMachine, long maxBytes)
{
    /// <summary>Writes a snapshot.</summary>
    /// <returns>The stored results that were left out, because they would not be restored.</returns>
    /// <exception cref="SerializationLossException">The state would not be restored from it.</exception>
    public Option<DroppedResults> Write(ReplicatedState<TState, TResult> state, IBufferWriter<byte> writer) =>
        ReplicatedStateFormat.Write(stateMachine, state, writer, maxBytes == 0 ? null : VerifyState, VerifyResult);

    private void VerifyState(TState state, ReadOnlyMemory<byte> bytes)
    {
        var (digest, machineDependence) = Evaluate(() => ValueDigest.Inspect(stateMachine.GetComparedValue(state), "state"), "state");
        if (machineDependence is not null) throw new SerializationLossException(machineDependence);
        if (bytes.Length > maxBytes) return;

        var copy = Deserialize(stateMachine.StateSerializer, bytes, "state");
        if (Evaluate(() => ValueDigest.Compute(stateMachine.GetComparedValue(copy)), "state") == digest) return;

        const string Remedy = "correct the serializer or, if that member is only a cache, leave it out in GetComparedValue";
        throw new SerializationLossException(Evaluate(
            () => ValueDifference.DescribeLoss(stateMachine.GetComparedValue(state), stateMachine.GetComparedValue(copy), "state", Remedy),
            "state"));
    }

    // A snapshot can have thousands of results, and their own equality is much faster.
    private void VerifyResult(TResult result, ReadOnlyMemory<byte> bytes)
    {
        var copy = Deserialize(stateMachine.ResultSerializer, bytes.ToArray(), "result");       // the buffer will be reused
        if (AreKnownToBeEqual(result, copy)) return;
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

    private static T Deserialize<T>(ISerializer<T> serializer, ReadOnlyMemory<byte> bytes, string name)
    {
        try
        {
            return serializer.Deserialize(bytes);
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
