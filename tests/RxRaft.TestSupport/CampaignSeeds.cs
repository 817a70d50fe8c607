using System.Globalization;

namespace RxRaft.TestSupport;

/// <summary>The seeds of a test that repeats one scenario with random faults.</summary>
public static class CampaignSeeds
{
    /// <summary>5, or the value of <c>RXRAFT_SEEDS</c>, which is 10 before a merge and 200 each night.</summary>
    public static int Count { get; } = Environment.GetEnvironmentVariable("RXRAFT_SEEDS") is { Length: > 0 } count
        ? int.Parse(count, CultureInfo.InvariantCulture)
        : 5;
}
