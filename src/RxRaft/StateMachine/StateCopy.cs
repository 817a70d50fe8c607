using System.Buffers;
using System.Collections.Generic;

namespace RxRaft;

/// <summary>A <see cref="StateCopy{TState, TCommand, TResult}"/> of any types.</summary>
internal interface IStateCopy
{
    /// <inheritdoc cref="IEntryApplier.Part"/>
    string Part { get; }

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

    /// <summary>Computes the digest that the next start compares; none if the state machine throws.</summary>
    Option<PartDigest> ComputeReplayDigest();

    /// <summary>Whether a digest, perhaps of another release, proves that this state machine had another state at this index.</summary>
    bool Contradicts(PartDigest earlier);
}

/// <summary>The replicated state of one state machine at one index, for work in the background.</summary>
/// <param name="maxVerifiedBytes">See <see cref="SnapshotPolicy.MaxVerifiedBytes"/>.</param>
internal sealed class StateCopy<TState, TCommand, TResult>(
    IStateMachine<TState, TCommand, TResult> stateMachine, ReplicatedState<TState, TResult> state, long? maxVerifiedBytes) : IStateCopy
{
    private readonly SnapshotVerifier<TState, TCommand, TResult> verifier = new(stateMachine, maxVerifiedBytes);
    private ulong? sample;

    public string Part { get; init; } = PartLevel.Main;

    public LogIndex LastApplied => state.LastApplied;

    /// <remarks>It must not depend on the current state: a wrong state could have another type, and would not be compared.</remarks>
    private Type ComparedType => stateMachine.GetComparedValue(stateMachine.InitialState)?.GetType() ?? typeof(TState);

    public void TakeSample() => sample = verifier.SampleIfMutable(state.State);

    public Option<DroppedResults> Write(IBufferWriter<byte> writer) => verifier.Write(state, writer);

    public void VerifyUnchanged() => verifier.VerifyUnchanged(state.State, sample);

    public void Verify(ReadOnlySequence<byte> section) => verifier.VerifyState(state.State, section);

    public (ulong Schema, ulong Value) ComputeDigest()
    {
        var schema = StableHash.Add(SchemaDigest.Compute(typeof(TState)), SchemaDigest.Compute(ComparedType));
        return (schema, ValueDigest.Compute(stateMachine.GetComparedValue(state.State)));
    }

    public Option<PartDigest> ComputeReplayDigest() => ComputeReplayDigest(declarations: null);

    public bool Contradicts(PartDigest earlier) =>
        earlier.Part == Part && ComputeReplayDigest(earlier.Declarations).Exists(digest => digest.Value != earlier.Value);

    /// <param name="declarations">What the digest covers; by default all that this release declares.</param>
    private Option<PartDigest> ComputeReplayDigest(IReadOnlyList<int>? declarations)
    {
        // An initial state is one of its release's lowest level, also before the log has reached that level.
        if (state.FeatureLevel < stateMachine.MinFeatureLevel) return None;

        try
        {
            var own = PortableSchema.ListDeclarations(typeof(TState), ComparedType);
            if (declarations is not null && !PortableSchema.Includes(own, declarations)) return None;

            declarations ??= own;
            var value = ValueDigest.ComputePortable(stateMachine.GetComparedValue(state.State), new(declarations));
            return new PartDigest(Part, declarations, value);
        }
        catch (Exception)
        {
            return None;        // snapshots and the comparison between nodes run the same code, and report the cause
        }
    }
}
