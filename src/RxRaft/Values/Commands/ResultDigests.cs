namespace RxRaft;

/// <summary>Computes the digests of the results of a state machine. A sound release computes the same ones.</summary>
/// <remarks>
/// Nodes store them and send them to other releases, so these rules must not change. A small result in JSON counts with its stored data.
/// Any other counts with its <see cref="ResultOutline"/>. All exceptions are equal, because a release may rename or reword one.
/// </remarks>
internal sealed class ResultDigests<TState>(IStateMachine<TState> stateMachine)
{
    private const uint OfException = 1;

    /// <summary>Differs from the outline of 0, <c>false</c> and an empty text.</summary>
    private const ulong OfNull = 0x6E756C6C;

    private readonly StoredNameSerializer<TState, RaftResult>? serializer =
        stateMachine.ResultSerializer as StoredNameSerializer<TState, RaftResult>;

    /// <returns><see cref="ResultDigest.Unknown"/> unless the state machine has decided the outcome.</returns>
    public uint Compute(RequestOutcome<RaftResult> outcome) => outcome switch
    {
        RequestOutcome<RaftResult>.Applied applied => TryCompute(applied.Result, applied.FeatureLevel),
        RequestOutcome<RaftResult>.Failed => OfException,
        _ => ResultDigest.Unknown,
    };

    private static uint Shorten(ulong digest) => Math.Max(OfException + 1, (uint)StableHash.Add(0, digest));

    private uint TryCompute(RaftResult result, int level)
    {
        try
        {
            return Shorten(Compute(result, level));
        }
        catch (Exception)
        {
            return Shorten(0);      // a local client gets even a result that cannot be serialized
        }
    }

    private ulong Compute(RaftResult result, int level)
    {
        if (result.Integer is { } number) return (ulong)number;

        if (result.Value is not { } value) return OfNull;

        var outline = ResultOutline.Of(value, level);
        var isScalar = value is (IConvertible and not Enum) or Unit;
        return isScalar || !outline.IsSmall || serializer?.IsJson(result) != true
            ? outline.Digest
            : StoredData.ComputeForResult(serializer, result, stateMachine.Contract.Results, level);
    }
}
