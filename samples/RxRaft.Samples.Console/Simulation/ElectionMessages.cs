namespace RxRaft.Samples;

/// <summary>Describes the messages of elections at the moment when they arrive or are lost.</summary>
/// <param name="Heartbeats">The first heartbeats that have a line already. The later ones of a term would hide everything else.</param>
internal sealed record ElectionMessages(HashSet<(Term Term, NodeId To, bool IsLost)> Heartbeats)
{
    public static readonly ElectionMessages Empty = new(HashSet<(Term, NodeId, bool)>());

    /// <summary>Returns no line for a message that is not part of an election.</summary>
    /// <param name="loss">Why the message is lost; none if it has arrived.</param>
    public (ElectionMessages Next, Option<EventLine> Line) Describe(
        TimeSpan at, NodeId from, NodeId to, RaftMessage message, Option<LossCause> loss)
    {
        if (message is not RaftMessage.AppendEntries) return (this, DescribeVoting(message).Map(CreateLine));

        var heartbeat = (message.Term, to, loss.IsSome);
        if (Heartbeats.Contains(heartbeat)) return (this, None);

        return (new(Heartbeats.Add(heartbeat)), CreateLine($"First heartbeat in {message.Term}"));

        // An isolated node repeats its requests for ever. The topic keeps only the latest loss of each link in the list.
        EventLine CreateLine(string text) => loss.Match(
            cause => new EventLine(at, to, $"{from} → {to}  {text}; lost: {DescribeLoss(cause)}", Severity.Message, $"loss from {from}"),
            () => new EventLine(at, to, $"{from} → {to}  {text}", Severity.Message));
    }

    private static Option<string> DescribeVoting(RaftMessage message) => message switch
    {
        RaftMessage.PreVote request => $"PreVote in {request.Term}, log {request.LastLog}",
        RaftMessage.PreVoteReply reply => $"PreVote reply in {reply.Term}: {DescribeAnswer(reply.VoteGranted)}",
        RaftMessage.RequestVote request => $"RequestVote in {request.Term}, log {request.LastLog}",
        RaftMessage.RequestVoteReply reply => $"RequestVote reply in {reply.Term}: {DescribeAnswer(reply.VoteGranted)}",
        _ => None,
    };

    private static string DescribeAnswer(bool isGranted) => isGranted ? "granted" : "refused";

    private static string DescribeLoss(LossCause cause) => cause switch
    {
        LossCause.RandomLoss => "by chance",
        LossCause.LinkBlocked => "link cut",
        LossCause.NodeDown => "node down",
    };
}
