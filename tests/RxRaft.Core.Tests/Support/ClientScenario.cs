namespace RxRaft.Tests;

/// <summary>The usual start of a test about client requests: a leader without pending work, and a client with a session.</summary>
internal static class ClientScenario
{
    public static readonly SessionId Session = new(1);

    /// <summary>Creates a command in the session. It may be forwarded and retried.</summary>
    public static Proposal CreateProposal(ulong sequence, int bytes = 1) =>
        new(new Payload.Command(new(Session, sequence), FirstUnanswered: 1, new byte[bytes]));

    /// <summary>Creates leader S1. Its whole log is durable, committed and applied. Only as many voters as needed have replied.</summary>
    public static NodeState CreateLeader(
        ulong term = 4, ClusterConfiguration? cluster = null, RaftLog? log = null, ProtocolOptions? settings = null)
    {
        var leader = Given.Leader(term, cluster, log) with { Options = settings ?? Given.Settings };
        leader = leader.Persisted().State;
        foreach (var voter in leader.Configuration.MemberSet)
            if (leader.CommitIndex < leader.LastLog.Index && voter != S1) leader = leader.AcknowledgedBy(voter);

        leader = leader.Applied().State;
        return leader.CommitIndex == leader.LastLog.Index ? leader : throw new InvalidOperationException("the log is not committed");
    }
}
