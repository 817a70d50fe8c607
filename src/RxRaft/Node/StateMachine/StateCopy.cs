using System.Buffers;
using System.Linq;

namespace RxRaft;

/// <summary>A <see cref="StateCopy{TState}"/> of any types.</summary>
internal interface IStateCopy
{
    /// <inheritdoc cref="IMachineReplica.MachineName"/>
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

    /// <summary>Computes the digest; none if the state cannot be compared yet. Throws if the state machine does.</summary>
    Option<StateMachineDigest> ComputeDigest();

    /// <summary>Compares the state with an earlier digest at the same index, perhaps from another release. It does not throw.</summary>
    /// <returns>Whether the stored data is proved to differ.</returns>
    bool DiffersFrom(StateMachineDigest? earlier);

    /// <summary>Returns a sentence with a remedy if the state uses something that is added above its level; otherwise null.</summary>
    string? DescribePrematureUse();
}

/// <summary>Operations on the states of all state machines.</summary>
internal static class StateCopies
{
    /// <inheritdoc cref="IStateCopy.DescribePrematureUse"/>
    public static string? DescribePrematureUse(this IStateCopy[] states) =>
        states.Select(state => state.DescribePrematureUse()).FirstOrDefault(sentence => sentence is not null);
}

/// <summary>The replicated state of one state machine at one index, for work in the background.</summary>
/// <param name="maxVerifiedBytes">See <see cref="SnapshotPolicy.MaxVerifiedBytes"/>.</param>
internal sealed class StateCopy<TState>(
    IStateMachine<TState> stateMachine, ReplicatedState<TState> state, long? maxVerifiedBytes) : IStateCopy
{
    private readonly SnapshotVerifier<TState> verifier = new(stateMachine, maxVerifiedBytes);
    private ulong? sample;

    public string MachineName { get; init; } = StateMachineLevel.Main;

    /// <summary>The build that its snapshot names beside its digest and its pages; 0 for a snapshot without them.</summary>
    public uint Build { get; init; }

    public LogIndex LastApplied => state.LastApplied;

    /// <remarks>It must not depend on the current state: a wrong state could have another type, and would not be compared.</remarks>
    private Type ComparedType => stateMachine.GetComparedValue(stateMachine.InitialState)?.GetType() ?? typeof(TState);

    /// <remarks>An initial state is one of its release's lowest level, also before the log has reached that level.</remarks>
    private bool IsComparable => state.FeatureLevel >= stateMachine.MinFeatureLevel;

    /// <remarks>The application's serializer may write the new fields of a higher level, although they have no values yet.</remarks>
    private ulong Contract => StableHash.Add(
        stateMachine.Contract.GetStateHash(state.FeatureLevel), HasOwnFormat ? (ulong)stateMachine.MaxFeatureLevel : 0);

    /// <remarks>At library level 1, RxRaft 0.1.0 must still be able to read the snapshot.</remarks>
    private uint StoredBuild => state.LibraryLevel == LibraryLevels.First ? 0 : Build;

    private bool HasOwnFormat => stateMachine.Contract.State == ContractType.Custom;

    private bool HasRemovedMembers =>
        stateMachine.Contract.State.FindAllParts().Any(part => part.IsMember && part.Levels.Removed <= state.FeatureLevel);

    private ulong Schema => StableHash.Add(SchemaDigest.Compute(typeof(TState)), SchemaDigest.Compute(ComparedType));

    public void TakeSample() => sample = verifier.SampleIfMutable(state.State);

    public Option<DroppedResults> Write(IBufferWriter<byte> writer) =>
        verifier.Write(state with { Digest = ComputeForSnapshot() }, writer, StoredBuild);

    public void VerifyUnchanged() => verifier.VerifyUnchanged(state.State, sample);

    public void Verify(ReadOnlySequence<byte> section) => verifier.VerifyState(state.State, section);

    public Option<StateMachineDigest> ComputeDigest()
    {
        if (!IsComparable) return None;

        var (data, content) = ComputeDataDigests();
        return new StateMachineDigest(MachineName, Contract, Schema, ComputeValueDigest(), data) { Content = content };
    }

    public bool DiffersFrom(StateMachineDigest? earlier)
    {
        if (!IsComparable || earlier is null) return false;

        try
        {
            // Outside JSON, the data digest misses values that have changed places. So different objects count as different data.
            var comparison = earlier.CompareWith(Contract, Schema, ComputeValueDigest, ComputeDataDigests);
            return comparison == DigestComparison.DifferentData || (comparison == DigestComparison.DifferentObjects && HasOwnFormat);
        }
        catch (Exception)
        {
            return false;       // snapshots and the comparison between nodes run the same code, and report the cause
        }
    }

    public string? DescribePrematureUse()
    {
        try
        {
            var level = state.FeatureLevel;
            return IsComparable && stateMachine.Contract.State.HighestLevel > level ? InspectData().DescribePrematureUse(level) : null;
        }
        catch (Exception)
        {
            return null;        // a snapshot reports why the state cannot be written
        }
    }

    /// <remarks>One node may still have the data of a removed member, while a node that has run the next release has lost it.</remarks>
    private ulong ComputeValueDigest()
    {
        using var tables = new TableScope(stateMachine.JsonOptions);
        var compared = stateMachine.GetComparedValue(state.State);
        return HasRemovedMembers && Equals(compared, state.State) ? InspectData().Digest : ValueDigest.ComputeForReleases(compared);
    }

    private (ulong Data, ulong Content) ComputeDataDigests()
    {
        var data = InspectData();
        return (data.Digest, data.ContentDigest);
    }

    private SnapshotDigest? ComputeForSnapshot()
    {
        if (StoredBuild == 0 || maxVerifiedBytes == 0) return null;

        try
        {
            return ComputeDigest().Case is StateMachineDigest digest ? new(Build, digest) : null;
        }
        catch (Exception)
        {
            return null;        // writing and verifying run the same code, and report the cause
        }
    }

    private StoredData InspectData() =>
        StoredData.Inspect(stateMachine.StateSerializer, state.State, stateMachine.Contract.State, state.FeatureLevel);
}
