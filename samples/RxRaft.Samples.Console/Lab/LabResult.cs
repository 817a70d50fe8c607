namespace RxRaft.Samples;

/// <summary>The result of one test of the <see cref="MitRaftLab"/>.</summary>
/// <param name="TestName">The name of the test.</param>
/// <param name="NodeCount">The number of nodes.</param>
/// <param name="VirtualTime">The duration in virtual time.</param>
/// <param name="Traffic">Counters of the messages that the nodes sent.</param>
/// <param name="MaxCommitIndex">The highest commit index of any node.</param>
/// <param name="Failure">The cause of the failure; none if the test passed.</param>
internal sealed record LabResult(
    string TestName, int NodeCount, TimeSpan VirtualTime, NetworkTraffic Traffic, ulong MaxCommitIndex, Option<string> Failure)
{
    /// <summary>Whether the test passed.</summary>
    public bool Passed => Failure.IsNone;
}
