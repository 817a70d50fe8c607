using RxRaft.Verification.Workers;

namespace RxRaft.Tests;

/// <summary>The checker of the command <c>workers</c> must notice each kind of failure.</summary>
public sealed class FencedStoreTests
{
    private readonly FencedStore store;
    private TimeSpan now;

    public FencedStoreTests() => store = new(() => now);

    [Theory]
    [InlineData("a", 5, 0)]
    [InlineData("b", 6, 0)]
    [InlineData("b", 5, 1)]
    [InlineData("b", 4, 1)]
    [InlineData("a", 4, 1)]
    public void Old_or_shared_token_is_an_overlap(string process, long token, int overlaps)
    {
        store.Write("a", "0", 5);
        store.Write(process, "0", token);

        Assert.Equal((overlaps, overlaps == 0), (store.Audit.Overlaps.Count, store.Audit.IsClean));
    }

    [Fact]
    public void Pause_explains_late_writes_only_for_a_moment()
    {
        store.SetPaused("a", true);
        store.Write("b", "0", 6);
        store.SetPaused("a", false);
        store.Write("a", "0", 5);
        Assert.Equal((1, 0), (store.Audit.Fenced, store.Audit.Overlaps.Count));

        now += FencedStore.WakeUpTime;
        store.Write("a", "0", 5);
        Assert.Equal((1, 1), (store.Audit.Fenced, store.Audit.Overlaps.Count));
    }

    [Theory]
    [InlineData("running", 5, 5, true)]
    [InlineData("running", 4, 4, false)]
    [InlineData("running", 6, 5, false)]
    [InlineData("new", 7, 7, true)]
    [InlineData("new", 6, 6, false)]
    public void Settings_must_be_whole_never_go_back_and_be_current_at_a_start(string process, long value, long copy, bool isClean)
    {
        store.ReportSettings("running", 5, 5);
        store.AcknowledgeSetting(7);
        store.RequireNewestSetting("new");
        store.ReportSettings(process, value, copy);

        Assert.Equal(isClean, store.Audit.IsClean);
    }
}
