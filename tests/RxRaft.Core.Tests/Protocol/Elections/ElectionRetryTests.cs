namespace RxRaft.Tests;

/// <summary>§3.4: a candidate repeats its vote requests only to voters that have not replied.</summary>
public class ElectionRetryTests
{
    [Fact]
    public void Candidate_sends_no_further_vote_requests_once_all_voters_have_replied()
    {
        var rejected = Given.Candidate(term: 4).Receive(S2, Messages.VoteRejected(4)).State.Receive(S3, Messages.VoteRejected(4)).State;

        var later = rejected.TickAfter(60);

        Assert.IsType<Role.Candidate>(later.State.Role);
        Assert.Empty(later.Sends());
        Assert.DoesNotContain(later.Reasons, reason => reason is Reason.VoteRequestsResent);
    }
}
