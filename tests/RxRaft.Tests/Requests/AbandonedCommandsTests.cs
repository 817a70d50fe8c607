using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>What reads do if the cluster refuses to close a session.</summary>
public sealed class AbandonedCommandsTests
{
    private readonly AbandonedCommands abandoned;
    private RequestOutcome answer = new RequestOutcome.Rejected(RejectionCause.LowDiskSpace, "the disk is full");
    private MonotonicTime now;

    public AbandonedCommandsTests()
    {
        abandoned = new(new Channel(), () => now, _ => Task.FromResult(answer));
        abandoned.Add(new ClientSession(new(1), TimeSpan.FromHours(1), now));
    }

    [Fact]
    public async Task Read_fails_with_the_cause_soon_after_the_call() => Assert.Equal(
        RejectionCause.LowDiskSpace, (await Assert.ThrowsAsync<RaftRequestException>(() => abandoned.SettleAsync(default))).Cause);

    [Fact]
    public async Task Later_reads_continue_and_close_the_session_when_they_can()
    {
        now += 2 * AbandonedCommands.MaxReadFailureTime;
        await abandoned.SettleAsync(default);
        Assert.False(abandoned.IsEmpty);

        answer = new RequestOutcome.Done();
        await abandoned.SettleAsync(default);
        Assert.True(abandoned.IsEmpty);
    }

    private sealed class Channel : IRequestChannel
    {
        public CancellationToken Closed => default;

        public void RunContinuation(IThreadPoolWorkItem continuation) => continuation.Execute();

        public Deadline CreateDeadline() => Deadline.Never;

        public bool HasPassed(Deadline deadline) => false;

        public string DescribeDelay() => "";

        public void ThrowIfClosed(CancellationToken cancellationToken) => cancellationToken.ThrowIfCancellationRequested();

        public Task BackOff(Deadline deadline, int failures, CancellationToken cancellationToken) => throw new NotSupportedException();
    }
}
