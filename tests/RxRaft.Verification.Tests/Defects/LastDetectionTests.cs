namespace RxRaft.Verification;

public sealed class LastDetectionTests
{
    [Theory]
    [InlineData("swarm", "seed 74: Linearizability", "74")]
    [InlineData("runtime", "VotingTests.Node_votes_once", "VotingTests.Node_votes_once")]
    public void Report_names_what_is_tried_first_next_time(string name, string finding, string testOrSeed)
    {
        var defect = new Defect(12, "A title", "src/RxRaft.Core/Raft.cs", "right", "wrong");
        var results = ResultFile.Open(None);
        foreach (var detector in Detector.All) results.Add(defect, detector, new(detector.Name == name ? finding : None, TimeSpan.Zero));

        var report = MarkdownReport.Create(Seq1(defect), results);

        Assert.Equal(new LastDetection(name, testOrSeed), LastDetection.Find(report, 12).Case);
        Assert.True(LastDetection.Find(report, 1).IsNone);
    }
}
