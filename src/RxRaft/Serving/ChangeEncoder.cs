using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace RxRaft;

/// <summary>Serializes each recent result once for all remote subscribers of a node. Thread-safe.</summary>
internal sealed class ChangeEncoder(ISerializer<RaftResult> serializer, int maxFrameBytes, int windowBytes)
{
    private readonly RecentValues<Encoded> results = new(windowBytes);

    /// <summary>Returns the record of a command.</summary>
    public ChangeRecord Encode(FeedPosition position, AppliedCommand applied)
    {
        if (!results.TryGet(position, out var result)) result = results.Add(position, EncodeResult(applied.Result));
        return new(applied.Index, applied.Bytes, result.Bytes, result.IsLost, applied.UtcTicks);
    }

    private Encoded EncodeResult(RaftResult result)
    {
        try
        {
            var bytes = serializer.SerializeForFrame(result, maxFrameBytes);
            return new(bytes.ToByteArray(), IsLost: false);       // without the serializer's spare room
        }
        catch (Exception failure)
        {
            var reason = $"the node cannot send it: {Handshake.SanitizeForLog(failure.Message)}";
            return new(Encoding.UTF8.GetBytes(reason), IsLost: true);
        }
    }

    [method: DynamicDependency(DynamicallyAccessedMemberTypes.NonPublicFields, typeof(ChangeEncoder.Encoded))]  // to measure it natively
    private sealed record Encoded(byte[] Bytes, bool IsLost);
}
