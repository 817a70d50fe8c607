using System.Collections.Generic;

namespace RxRaft.Transport;

/// <summary>Converts the digests of results to and from protobuf.</summary>
internal static class ResultDigestEncoding
{
    public static Proto.ResultDigests ToProto(IReadOnlyList<ResultDigest> results)
    {
        var proto = new Proto.ResultDigests();
        var previous = 0UL;
        foreach (var (index, value) in results)
        {
            proto.IndexSteps.Add(index.Value - previous);
            proto.Values.Add(value);
            previous = index.Value;
        }

        return proto;
    }

    /// <exception cref="InvalidFrameException">There are none, or they are not in the order of the log.</exception>
    public static IReadOnlyList<ResultDigest> FromProto(Proto.ResultDigests? proto)
    {
        if (proto is not { Values.Count: > 0 } || proto.IndexSteps.Count != proto.Values.Count)
            throw new InvalidFrameException("The digests of results are missing, or their indexes are");

        var results = new ResultDigest[proto.Values.Count];
        var previous = 0UL;
        for (var i = 0; i < results.Length; i++)
        {
            var index = unchecked(previous + proto.IndexSteps[i]);
            if (index <= previous) throw new InvalidFrameException("The digests of results are not in the order of the log");

            results[i] = new(new(index), proto.Values[i]);
            previous = index;
        }

        return new ValueList<ResultDigest>(results);
    }
}
