namespace RxRaft.Hosting;

public sealed class MetricTagValuesTests
{
    [Fact]
    public void Every_outcome_of_a_proposal_has_a_listed_tag()
    {
        string[] tags =
        [
            MetricTagValues.ForOutcome(new RequestOutcome<int>.Applied(1)),
            MetricTagValues.ForOutcome(new RequestOutcome<int>.NotLeader(None)),
            MetricTagValues.ForOutcome(new RequestOutcome<int>.Busy("")),
            MetricTagValues.ForOutcome(new RequestOutcome<int>.Unknown()),
            MetricTagValues.ForOutcome(new RequestOutcome<int>.Rejected(RejectionCause.Unspecified, "")),
            MetricTagValues.ForOutcome(new RaftRequestException(RequestFailure.Unavailable, "")),
            MetricTagValues.ForOutcome(new RequestOutcome<int>.SessionExpired(new SessionId(1))),
            MetricTagValues.ForOutcome(new OperationCanceledException()),
            MetricTagValues.ForOutcome(new ObjectDisposedException("")),
            MetricTagValues.ForOutcome(new InvalidOperationException()),
            MetricTagValues.ForOutcome(new RequestOutcome<int>.ResultLost("")),
        ];

        Assert.Equal(tags, MetricTagValues.Outcomes);
    }

    [Fact]
    public void Exception_with_an_outcome_has_the_tag_of_that_outcome()
    {
        Assert.Equal(
            "rejected", MetricTagValues.ForOutcome(
                new RaftRequestException(new RequestOutcome.Rejected(RejectionCause.Unspecified, "no"))));
        Assert.Equal("unknown", MetricTagValues.ForOutcome(new RaftRequestException(RequestFailure.Unknown, "timed out")));
        Assert.Equal("result_lost", MetricTagValues.ForOutcome(new ResultLostException("")));
    }
}
