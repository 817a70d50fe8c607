namespace RxRaft.Hosting;

/// <summary>The bytes of a renewal in memory, and of its reply: see <c>renew</c> in client.proto.</summary>
internal static class RenewalFormat
{
    private static readonly SystemTextJsonSerializer<LeaseCommand.Renew> Requests = new(LeaseJson.Default.Options);
    private static readonly SystemTextJsonSerializer<long[]> Replies = new(LeaseJson.Default.Options);

    public static byte[] WriteRequest(LeaseCommand.Renew renew) => Requests.ToBytes(renew).ToArray();

    public static LeaseCommand.Renew ReadRequest(ReadOnlyMemory<byte> request) => Requests.Deserialize(request);

    public static byte[] WriteReply(long[] renewed) => renewed is [] ? [] : Replies.ToBytes(renewed).ToArray();

    public static long[] ReadReply(ReadOnlyMemory<byte> reply) => reply.IsEmpty ? [] : Replies.Deserialize(reply);
}
