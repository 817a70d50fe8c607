namespace RxRaft.Coordination;

/// <summary>The line in which operators read the state of a job.</summary>
public sealed class JobStatusTests
{
    private static readonly JobStatus Waiting =
        new() { Name = "report", Cron = "0 3 * * *", TimeZone = "UTC", Phase = JobPhase.Waiting, History = [] };

    [Theory]
    [InlineData(JobPhase.Running, 1, "running")]
    [InlineData(JobPhase.Running, 2, "running, attempt 2")]
    [InlineData(JobPhase.Due, 2, "due")]
    public void Attempt_is_named_only_while_a_repeated_one_runs(JobPhase phase, int attempts, string expected) =>
        Assert.Equal(expected, (Waiting with { Phase = phase, Attempts = attempts }).Describe());

    [Theory]
    [InlineData(JobPhase.Paused, "paused by ada")]
    [InlineData(JobPhase.Running, "running, paused by ada")]
    public void Pause_is_named_once_in_any_phase(JobPhase phase, string expected) =>
        Assert.Equal(expected, (Waiting with { Phase = phase, PausedBy = "ada" }).Describe());

    [Fact]
    public void Skip_and_alarms_follow_the_phase()
    {
        Assert.Equal("waiting, will skip", (Waiting with { WillSkip = true }).Describe());
        Assert.Equal("waiting, overdue, failing", (Waiting with { IsOverdue = true, IsFailing = true }).Describe());
    }
}
