using System.Buffers;

namespace RxRaft;

/// <summary>A <see cref="StateCopy{TState}"/> of any types.</summary>
internal interface IStateCopy
{
    /// <inheritdoc cref="IEntryApplier.MachineName"/>
    string MachineName { get; }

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
    Option<StateMachineDigest> ComputeReplayDigest();

    /// <summary>Compares the state with the one that this node had at the same index, perhaps in another release.</summary>
    /// <param name="earlier">The digests of all state machines.</param>
    ReplayVerdict CompareReplay(Seq<StateMachineDigest> earlier);
}

/// <summary>What a comparison with an earlier digest shows.</summary>
internal enum ReplayVerdict
{
    /// <summary>No difference was found, or there is nothing to compare.</summary>
    Same,

    /// <summary>Something differs, but a correct release can be the cause.</summary>
    Suspect,

    /// <summary>The types are the same, and both the objects and their serialized data differ.</summary>
    Different,
}

/// <summary>The replicated state of one state machine at one index, for work in the background.</summary>
/// <param name="maxVerifiedBytes">See <see cref="SnapshotPolicy.MaxVerifiedBytes"/>.</param>
internal sealed class StateCopy<TState>(
    IStateMachine<TState> stateMachine, ReplicatedState<TState, RaftResult> state, long? maxVerifiedBytes) : IStateCopy
{
    private readonly SnapshotVerifier<TState> verifier = new(stateMachine, maxVerifiedBytes);
    private ulong? sample;

    public string MachineName { get; init; } = StateMachineLevel.Main;

    public LogIndex LastApplied => state.LastApplied;

    /// <remarks>It must not depend on the current state: a wrong state could have another type, and would not be compared.</remarks>
    private Type ComparedType => stateMachine.GetComparedValue(stateMachine.InitialState)?.GetType() ?? typeof(TState);

    private ulong Schema => StableHash.Add(SchemaDigest.Compute(typeof(TState)), SchemaDigest.Compute(ComparedType));

    public void TakeSample() => sample = verifier.SampleIfMutable(state.State);

    public Option<DroppedResults> Write(IBufferWriter<byte> writer) => verifier.Write(state, writer);

    public void VerifyUnchanged() => verifier.VerifyUnchanged(state.State, sample);

    public void Verify(ReadOnlySequence<byte> section) => verifier.VerifyState(state.State, section);

    public (ulong Schema, ulong Value) ComputeDigest() => (Schema, ComputeValueDigest());

    public Option<StateMachineDigest> ComputeReplayDigest() =>
        TryForReplay(() => new StateMachineDigest(MachineName, Schema, ComputeValueDigest(), ComputeDataDigest()));

    public ReplayVerdict CompareReplay(Seq<StateMachineDigest> earlier)
    {
        if (earlier.Find(digest => digest.StateMachine == MachineName).Case is not StateMachineDigest old) return ReplayVerdict.Same;

        return TryForReplay(() => CompareWith(old)).IfNone(ReplayVerdict.Same);
    }

    /// <remarks>The start waits for this, and each digest reads the whole state. So usually only one of them is computed.</remarks>
    private ReplayVerdict CompareWith(StateMachineDigest old)
    {
        // Objects of other types cannot be compared. Equal objects can be written differently, as by a newer serializer.
        if (Schema != old.Schema) return ComputeDataDigest() == old.Data ? ReplayVerdict.Same : ReplayVerdict.Suspect;
        if (ComputeValueDigest() == old.Value) return ReplayVerdict.Same;

        return ComputeDataDigest() == old.Data ? ReplayVerdict.Suspect : ReplayVerdict.Different;
    }

    private ulong ComputeValueDigest() => ValueDigest.Compute(stateMachine.GetComparedValue(state.State));

    private ulong ComputeDataDigest() =>
        StoredData.Inspect(stateMachine.StateSerializer, state.State, stateMachine.Contract.State, state.FeatureLevel).Digest;

    private Option<T> TryForReplay<T>(Func<T> compute)
    {
        // An initial state is one of its release's lowest level, also before the log has reached that level.
        if (state.FeatureLevel < stateMachine.MinFeatureLevel) return None;

        try
        {
            return compute();
        }
        catch (Exception)
        {
            return None;        // snapshots and the comparison between nodes run the same code, and report the cause
        }
    }
}
