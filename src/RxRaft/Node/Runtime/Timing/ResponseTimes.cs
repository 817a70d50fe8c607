using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Measures how long other nodes take to answer: the heartbeats of a leader, and the pre-votes of a node without one.</summary>
/// <remarks>If the answers take longer than the election timeout, there is never a leader, and only the pre-votes show why.</remarks>
internal sealed class ResponseTimes
{
    private const int MaxPreVotes = 32;

    private readonly Queue<(Round Round, MonotonicTime Start)> preVotes = new();
    private RecentDurations recent = new();
    private Round lastPreVote;
    private MonotonicTime lastMeasurement;

    /// <summary>Zero if the node has asked nothing for a while, as a follower does.</summary>
    public TimeSpan Median => recent.Median;

    public void OnStep(Input input, NodeState state)
    {
        if (state.Role is Role.PreCandidate preCandidate && preCandidate.Round != lastPreVote)
        {
            lastPreVote = preCandidate.Round;
            preVotes.Enqueue((preCandidate.Round, preCandidate.CampaignStart));
            if (preVotes.Count > MaxPreVotes) preVotes.Dequeue();
        }

        // A node that was paused sends many late answers at once. They must count as one.
        var sinceLast = state.Now - lastMeasurement;
        if (sinceLast < state.Options.MinElectionTimeout) return;

        if (Measure(input, state) is { } duration)
        {
            recent.Add(duration);
            lastMeasurement = state.Now;
        }
        else if (Median > TimeSpan.Zero && sinceLast > 10 * state.Options.MaxElectionTimeout) recent = new();
    }

    private TimeSpan? Measure(Input input, NodeState state) => input switch
    {
        Input.Tick when state.Role is Role.Leader { IsConfirmed: true } leader => leader.QuorumResponseTime,
        Input.Receive { Message: RaftMessage.PreVoteReply reply } => GetAge(reply.Round, state.Now),
        _ => null,
    };

    private TimeSpan? GetAge(Round round, MonotonicTime now) =>
        preVotes.Where(preVote => preVote.Round == round).Select(TimeSpan? (preVote) => now - preVote.Start).FirstOrDefault();
}
