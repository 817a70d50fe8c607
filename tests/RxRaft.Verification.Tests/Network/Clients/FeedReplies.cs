using RxRaft.Wire;

namespace RxRaft.Verification.Network;

/// <summary>The messages of a feed that a <see cref="ScriptedNode"/> sends.</summary>
internal static class FeedReplies
{
    public static readonly FeedPosition Start = new(new(ScriptedNode.Identity), new Term(3), new LogIndex(5));

    public static Reply CreateMark(ulong index) => new()
    {
        Fragment = new()
        {
            Message = new() { Position = new() { ClusterIdentity = ScriptedNode.Identity, Term = 3, Index = index }, CaughtUp = new() },
        },
    };

    public static Reply CreateReset(ResetCause cause)
    {
        var reply = CreateMark(9);
        (reply.Fragment.Data, reply.Fragment.Message.Reset) = (Counter.Encode(9), (int)cause);
        return reply;
    }
}
