using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

public sealed class DropReporterTests
{
    private readonly DropReporter reporter = new(S2);

    [Fact]
    public void Only_the_beginning_and_the_end_of_each_period_are_reported()
    {
        Assert.Null(reporter.Update(At(0), total: 0, isConnected: false));
        Assert.Equal(new TransportEvent.MessagesDropped(S2, 9), reporter.Update(At(500), total: 9, isConnected: false));
        Assert.Null(reporter.Update(At(1_000), total: 18, isConnected: false));
        Assert.Null(reporter.Update(At(1_500), total: 20, isConnected: true));
        Assert.Null(reporter.Update(At(3_000), total: 20, isConnected: true));
        Assert.Equal(
            new TransportEvent.DroppingEnded(S2, 20, TimeSpan.FromSeconds(1)), reporter.Update(At(3_500), total: 20, isConnected: true));
        Assert.Null(reporter.Update(At(4_000), total: 20, isConnected: true));
        Assert.Equal(new TransportEvent.MessagesDropped(S2, 1), reporter.Update(At(4_500), total: 21, isConnected: true));
    }

    [Fact]
    public void Period_does_not_end_without_a_connection()
    {
        reporter.Update(At(0), total: 9, isConnected: false);

        Assert.Null(reporter.Update(At(60_000), total: 9, isConnected: false));
    }

    private static MonotonicTime At(int milliseconds) => new(TimeSpan.FromMilliseconds(milliseconds));
}
