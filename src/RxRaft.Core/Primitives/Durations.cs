namespace RxRaft.Protocol;

/// <summary>What <see cref="Math"/> lacks for <see cref="TimeSpan"/>.</summary>
internal static class Durations
{
    public static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    public static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;
}
