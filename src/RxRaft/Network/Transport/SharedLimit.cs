using System.Collections.Generic;
using System.Linq;
using System.Threading;

namespace RxRaft.Transport;

/// <summary>What one connection or subscription takes of a <see cref="SharedLimit"/>.</summary>
/// <param name="Owner">In English, such as <c>the client 'shop'</c>.</param>
internal readonly record struct Share(string Owner, int Amount = 1)
{
    public static readonly Share OfNode = new("the node's own process");
}

/// <summary>A limit of a node that its own process and its remote clients share. Thread-safe.</summary>
/// <remarks>
/// When it is reached, each owner may still have a tenth of it. So an owner that leaks cannot shut the others out, and nothing is ever
/// taken away from an owner.
/// </remarks>
internal sealed class SharedLimit(int limit)
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, long> amounts = [];
    private long total;

    public int Limit => limit;

    /// <summary>What each owner may always have.</summary>
    public int Reserve => limit / 10;

    public long GetAmount(string owner)
    {
        lock (gate) return amounts.GetValueOrDefault(owner);
    }

    public bool Fits(Share share)
    {
        lock (gate) return total + share.Amount <= limit || amounts.GetValueOrDefault(share.Owner) + share.Amount <= Reserve;
    }

    public bool TryTake(Share share)
    {
        lock (gate)
        {
            if (!Fits(share)) return false;

            Add(share.Owner, share.Amount);
            return true;
        }
    }

    public void Return(Share share)
    {
        lock (gate) Add(share.Owner, -share.Amount);
    }

    /// <summary>Names the owner that has the most.</summary>
    public string DescribeLargest()
    {
        lock (gate)
            return amounts.Count == 0
                ? "and this request alone is too large"
                : $"and the largest share belongs to {amounts.MaxBy(owner => owner.Value).Key}";
    }

    private void Add(string owner, int change)
    {
        total += change;
        var amount = amounts.GetValueOrDefault(owner) + change;
        if (amount == 0) amounts.Remove(owner);
        else amounts[owner] = amount;
    }
}
