using System.Collections.Generic;
using System.Threading;

namespace RxRaft;

/// <summary>What one request takes of the <see cref="IRequestHandler.RequestLimit"/> of its state machine.</summary>
internal readonly record struct RequestShare(SharedLimit Limit, int Amount);

/// <summary>What the unanswered commands and reads of one connection take of the limits for remote clients. Thread-safe.</summary>
/// <remarks>The node's own queues know no clients. Without a limit, one client with many connections could keep them full.</remarks>
internal sealed class WaitingRequests(string owner) : IDisposable
{
    /// <summary>Half of the default queues, and more than the credits of one connection can fill.</summary>
    private const int MinLimit = 8_192;

    /// <summary>The default queue has room for 16,384 commands, or for 64 MiB.</summary>
    private const int BytesPerUnit = 4 << 10;

    private readonly Lock gate = new();
    private readonly Dictionary<SharedLimit, int> held = [];
    private bool isDisposed;

    /// <summary>Leaves half of the node's queues for its own process, other state machines, and the reserves of other names.</summary>
    public static SharedLimit CreateLimit(Limits limits) =>
        new(Math.Max(MinLimit, Math.Min(limits.MaxPendingProposals, limits.MaxPendingReads) / 2));

    public static int GetAmount(int requestBytes) => 1 + requestBytes / BytesPerUnit;

    public bool TryTake(RequestShare share)
    {
        lock (gate)
        {
            if (isDisposed || !share.Limit.TryTake(new(owner, share.Amount))) return false;

            held[share.Limit] = held.GetValueOrDefault(share.Limit) + share.Amount;
            return true;
        }
    }

    public void Return(RequestShare share)
    {
        lock (gate)
        {
            if (isDisposed) return;

            held[share.Limit] -= share.Amount;
            share.Limit.Return(new(owner, share.Amount));
        }
    }

    public static string DescribeLimit(SharedLimit shared) =>
        TextFormat.Invariant($"remote clients already have {shared.Limit} waiting commands and reads in one state machine, ")
        + $"{shared.DescribeLargest()}: send less at a time, or raise Limits:MaxPendingProposals and Limits:MaxPendingReads";

    /// <summary>Returns all, because a closed connection creates no more replies.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            foreach (var (limit, amount) in held) limit.Return(new(owner, amount));
            held.Clear();
            isDisposed = true;
        }
    }
}
