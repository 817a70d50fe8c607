using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Testing;

namespace RxRaft.Hosting;

public sealed class LogQueueTests
{
    [Fact]
    public async Task Node_elects_and_commits_while_its_log_provider_blocks()
    {
        using var outputIsRead = new ManualResetEventSlim();
        var hasGivenUp = false;
        await using var hosts = HostCluster.Create(1, (builder, raft) =>
        {
            builder.Services.AddRaft(raft).AddStateMachine(ListStateMachine.Instance);
            builder.Services.Configure<FakeLogCollectorOptions>(options => options.OutputSink = line =>
            {
                if (line.Contains("ElectionWon", StringComparison.Ordinal)) hasGivenUp = !outputIsRead.Wait(MaxWait);
            });
        });

        await hosts.StartFirstAndPropose();
        outputIsRead.Set();

        Assert.Contains(hosts.GetLogRecords(), record => record.Message.Contains("CommitAdvanced", StringComparison.Ordinal));
        Assert.False(hasGivenUp);
    }

    [Fact]
    public void Messages_that_do_not_fit_are_dropped_and_counted()
    {
        Action? drain = null;
        var logger = new FakeLogger();
        var queued = new LogQueue(write => drain = write, logger).Wrap(logger);

        for (var i = 0; i < LogQueue.Capacity + 7; i++) queued.QuorumLost("lost");
        drain!();

        Assert.Equal(LogQueue.Capacity + 1, logger.Collector.Count);
        Assert.StartsWith("7 messages of the node were dropped", logger.LatestRecord.Message, StringComparison.Ordinal);
    }
}
