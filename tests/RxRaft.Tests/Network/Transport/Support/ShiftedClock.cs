namespace RxRaft.Tests;

/// <summary>The real wall clock plus a number of days.</summary>
internal sealed class ShiftedClock : TimeProvider
{
    public double Days { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(Days);
}
