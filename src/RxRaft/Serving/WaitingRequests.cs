using System.Threading;

namespace RxRaft;

/// <summary>What the unanswered commands and reads of one connection take of a limit that all remote clients share. Thread-safe.</summary>
/// <remarks>The node's own queues know no clients. Without this limit, one client with many connections could keep them full.</remarks>
internal sealed class WaitingRequests(SharedLimit shared, string owner) : IDisposable
{
    /// <summary>Half of the default queues, and more than the credits of one connection can fill.</summary>
    private const int MinLimit = 8_192;

    /// <summary>The default queue has room for 16,384 commands, or for 64 MiB.</summary>
    private const int BytesPerUnit = 4 << 10;

    private readonly Lock gate = new();
    private int held;
    private bool isDisposed;

    /// <summary>Leaves half of the node's queues for its own process, and for the reserves of the other names.</summary>
    public static SharedLimit CreateLimit(Limits limits) =>
        new(Math.Max(MinLimit, Math.Min(limits.MaxPendingProposals, limits.MaxPendingReads) / 2));

    public static int GetAmount(int requestBytes) => 1 + requestBytes / BytesPerUnit;

    public bool TryTake(int amount)
    {
        lock (gate)
        {
            if (isDisposed || !shared.TryTake(new(owner, amount))) return false;

            held += amount;
            return true;
        }
    }

    public void Return(int amount)
    {
        lock (gate)
        {
            if (isDisposed) return;

            held -= amount;
            shared.Return(new(owner, amount));
        }
    }

    public string DescribeLimit() =>
        TextFormat.Invariant($"remote clients already have {shared.Limit} waiting commands and reads, {shared.DescribeLargest()}: ")
        + "send less at a time, or raise Limits:MaxPendingProposals and Limits:MaxPendingReads";

    /// <summary>Returns all, because a closed connection creates no more replies.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            Return(held);
            isDisposed = true;
        }
    }
}
