using System.Buffers;

namespace RxRaft;

/// <summary>A <see cref="StateCopy{TState, TCommand, TResult}"/> of any types.</summary>
internal interface IStateCopy
{
    LogIndex LastApplied { get; }

    /// <summary>Prepares <see cref="VerifyUnchanged"/>. Call it before the next entry is applied.</summary>
    void TakeSample();

    /// <summary>Writes the section of a snapshot, and returns the stored results that were left out.</summary>
    Option<DroppedResults> Write(IBufferWriter<byte> writer);

    /// <exception cref="SerializationLossException">The state was changed in place since its sample.</exception>
    void VerifyUnchanged();

    /// <exception cref="SerializationLossException">The state would not be restored from its section.</exception>
    void Verify(ReadOnlySequence<byte> section);

    /// <summary>Computes the hashes of the state's types and of its value. Throws if the state machine does.</summary>
    (ulong Schema, ulong Value) ComputeDigest();
}

/// <summary>The replicated state of one state machine at one index, for work in the background.</summary>
/// <param name="maxVerifiedBytes">See <see cref="SnapshotPolicy.MaxVerifiedBytes"/>.</param>
internal sealed class StateCopy<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> stateMachine, ReplicatedState<TState, TResult> state, long? maxVerifiedBytes) : IStateCopy
{
    private readonly SnapshotVerifier<TState, TCommand, TResult> verifier = new(stateMachine, maxVerifiedBytes);
    private ulong? sample;

    public LogIndex LastApplied => state.LastApplied;

    public void TakeSample() => sample = verifier.SampleIfMutable(state.State);

    public Option<DroppedResults> Write(IBufferWriter<byte> writer) => verifier.Write(state, writer);

    public void VerifyUnchanged() => verifier.VerifyUnchanged(state.State, sample);

    public void Verify(ReadOnlySequence<byte> section) => verifier.VerifyState(state.State, section);

    public (ulong Schema, ulong Value) ComputeDigest()
    {
        // The schema must not depend on the current state: a difference could otherwise hide itself.
        var comparedType = stateMachine.GetComparedValue(stateMachine.InitialState)?.GetType() ?? typeof(TState);
        var schema = StableHash.Add(SchemaDigest.Compute(typeof(TState)), SchemaDigest.Compute(comparedType));
        return (schema, ValueDigest.Compute(stateMachine.GetComparedValue(state.State)));
    }
}
