namespace RxRaft;

/// <summary>
/// Generates ids for requests outside a session. They differ from those of other nodes, and from those of this node before a restart.
/// </summary>
/// <param name="startId">See <see cref="NodeBoot.DrawStartId"/>.</param>
/// <remarks>Thread-safe. An id is 64 random bits.</remarks>
internal sealed class RequestIdGenerator(ulong startId)
{
    private readonly System.Threading.Lock gate = new();
    private Randomness random = new(startId);

    public RequestId Next(int machineNumber = 0)
    {
        lock (gate)
        {
            (var bits, random) = random.Next();
            return new RequestId(SessionId.Create(machineNumber, LogIndex.Zero), bits);
        }
    }
}
