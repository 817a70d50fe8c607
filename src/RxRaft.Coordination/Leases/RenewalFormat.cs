namespace RxRaft.Coordination;

/// <summary>The bytes of a renewal in memory, and of its reply: see <c>renew</c> in client.proto.</summary>
internal static class RenewalFormat
{
    private static readonly SystemTextJsonSerializer<LeaseCommand.Renew> Requests = new(LeaseJson.Default.Options);
    private static readonly SystemTextJsonSerializer<LeaseResult> Replies = new(LeaseJson.Default.Options);

    public static byte[] WriteRequest(LeaseCommand.Renew renew) => Requests.ToBytes(renew).ToArray();

    public static LeaseCommand.Renew ReadRequest(ReadOnlyMemory<byte> request) => Requests.Deserialize(request);

    /// <param name="result">Null if the renewal needs the log.</param>
    public static byte[] WriteReply(LeaseResult? result) => result is null ? [] : Replies.ToBytes(result).ToArray();

    public static LeaseResult? ReadReply(ReadOnlyMemory<byte> reply) => reply.IsEmpty ? null : Replies.Deserialize(reply);
}
