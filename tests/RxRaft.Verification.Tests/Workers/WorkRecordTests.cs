using RxRaft.Verification.Workers;

namespace RxRaft.Tests;

/// <summary>The checker of the command <c>singletons</c> must notice each kind of failure.</summary>
public sealed class WorkRecordTests
{
    private static readonly WorkRecord Started = WorkRecord.Empty.Add(process: 1, "Producer", TimeSpan.Zero);

    [Theory, InlineData(1, true), InlineData(2, false), InlineData(3, false)]
    public void Work_after_the_start_of_any_service_in_a_successor_is_an_overlap(int process, bool isOverlap)
    {
        var moved = Started.Add(process: 2, "Consumer", TimeSpan.Zero);

        Assert.Equal(isOverlap, moved.Add(process, "Producer", TimeSpan.Zero).Violation.IsSome);
    }

    [Theory, InlineData(1.0, false), InlineData(1.1, true)]
    public void Pause_of_one_service_is_a_gap(double seconds, bool isGap)
    {
        var record = Started.Add(process: 1, "Consumer", TimeSpan.FromSeconds(0.5));

        Assert.Equal(isGap, record.Add(process: 1, "Producer", TimeSpan.FromSeconds(seconds)).Violation.IsSome);
    }
}
