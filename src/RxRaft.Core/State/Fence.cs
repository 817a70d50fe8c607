using System.Text;

namespace RxRaft.Protocol;

/// <summary>Names a lease that must still hold at the entry of a command. Otherwise that command is rejected.</summary>
/// <param name="Machine">The state machine that has granted the lease; empty for the leader's lease.</param>
/// <param name="Resource">Identifies the lease within that state machine; empty for the leader's lease.</param>
/// <param name="Token">The fencing token of the holder.</param>
/// <remarks>
/// The sequencers of Chubby (Burrows 2006, §2.4). One log grants the lease and applies the command, so no clock is involved: the command
/// either precedes the grant to the next holder, whose reads then show it, or has no effect.
/// </remarks>
internal sealed record Fence(string Machine, string Resource, long Token)
{
    /// <summary>The most bytes for the token, the two lengths, and the count of the fences.</summary>
    private const int Overhead = 24;

    public static Fence ForLeader(Term term) => new(Machine: "", Resource: "", term.ToFencingToken());

    /// <summary>Returns the bytes that fences add to an entry, at most.</summary>
    public static int GetSize(Fence[] fences)
    {
        var size = 0;
        foreach (var (machine, resource, _) in fences)
            size += Overhead + Encoding.UTF8.GetByteCount(machine) + Encoding.UTF8.GetByteCount(resource);
        return size;
    }

    public bool IsOfLeader() => Resource.Length == 0;

    /// <summary>Returns whether this is the lease of a leader, and an entry of this term belongs to another one.</summary>
    public bool IsOfOtherTerm(Term term) => IsOfLeader() && Token != term.ToFencingToken();
}
