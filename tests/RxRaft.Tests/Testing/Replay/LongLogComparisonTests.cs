using System.Linq;

namespace RxRaft.Tests;

/// <summary>Describing and comparing states without the cost of all their entries.</summary>
public sealed class LongLogComparisonTests
{
    [Fact]
    public void Description_can_leave_out_the_entries()
    {
        var (all, few) = (NodeStateComparison.DescribeFields(CreateState(3)), NodeStateComparison.DescribeFields(CreateState(3), false));

        Assert.Contains("Log[#3].Position: T1#3", all);
        Assert.Equal(all.Filter(line => !line.StartsWith("Log[", StringComparison.Ordinal)).ToArray(), few.ToArray());
    }

    [Fact]
    public void Comparison_with_a_limit_has_the_latest_entries_that_differ()
    {
        var paths = NodeStateComparison.FindDifferences(CreateState(3), CreateState(100), maxEntries: 2).Map(field => field.Path);

        Assert.Equal(
            Seq("Log.Last", "Log.Size", "Log[#99].Position", "Log[#99].Payload", "Log[#100].Position", "Log[#100].Payload"), paths);
    }

    private static NodeState CreateState(int entries) =>
        FoundedCluster.Boot(new(1), ClusterConfiguration.Empty, ProtocolOptions.Paper).State with
        {
            Log = RaftLog.Empty.Append(
                [.. Enumerable.Range(1, entries).Select(index => new LogEntry(new(new(1), new((ulong)index)), Payload.Noop.Instance))]),
        };
}
