using System.Diagnostics;
using System.Text.RegularExpressions;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

[Collection(RealTimeCollection.Name)]
public sealed class RaftCommandsTests
{
    [Theory]
    [InlineData("RAFT", "ERR use RAFT MEMBERS")]
    [InlineData("RAFT REMOVE", "ERR use RAFT MEMBERS")]
    [InlineData("RAFT REMOVE 1 2", "ERR use RAFT MEMBERS")]
    [InlineData("raft add 0", "ERR the id of a node is")]
    [InlineData("RAFT TRANSFER -1", "ERR the id of a node is")]
    public void Malformed_command_gets_the_right_form(string request, string error) => Assert.StartsWith(
        error, Assert.IsType<Reply.Error>(CommandTestExtensions.CreatePlan(request).Case).Text, StringComparison.Ordinal);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Node_with_a_lost_disk_is_replaced_with_the_commands_that_the_warning_names()
    {
        using var cluster = new StoreCluster("--log", "warning");
        await cluster.StartAsync(1, 2, 3);
        await Expect(3, "SET greeting hello", @"^\+OK");
        await Expect(1, "RAFT TRANSFER 2", @"^\+OK");                   // so node 1 must pass the changes on
        cluster.Wipe(3);
        await cluster.StartAsync(3);
        await cluster[3].WaitForLine("RAFT REMOVE <id>.*RAFT ADD <id>");

        await Expect(1, "RAFT REMOVE 9", "^-ERR Rejected: S9 is not a member");
        await Expect(1, "RAFT REMOVE 3", @"^\+OK");
        await Expect(1, "RAFT MEMBERS", @"^\*2\r");
        await Expect(1, "RAFT ADD S3", @"^\+OK");

        await Expect(1, "RAFT MEMBERS", @"id=3 address=127.0.0.1:\d+ voter=yes role=\w+ lag=0");
        cluster[2].Kill();                                              // the quorum now needs the new disk
        await Expect(3, "APPEND greeting ''", "^:5");

        // Repeats the request, because a busy machine may cause an election at any time.
        async Task Expect(int node, string request, string pattern)
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
            for (var time = Stopwatch.StartNew(); await timer.WaitForNextTickAsync();)
            {
                var reply = await TextClient.SendAsync(cluster.GetClientPort(node), $"{request}\r\nQUIT\r\n");
                if (Regex.IsMatch(reply, pattern)) return;
                Assert.True(time.Elapsed.TotalSeconds < 60, $"{request}: {reply}");
            }
        }
    }
}
