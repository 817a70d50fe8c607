using System.Buffers;
using System.Linq;

namespace RxRaft.Coordination;

public sealed class SettingsHistoryTests
{
    private static readonly DateTimeOffset Date = new(2030, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private SettingsState state = SettingsState.Empty;

    [Fact]
    public void History_has_time_author_and_both_values_of_each_change_that_had_an_effect()
    {
        Set("A", "1");
        Set("A", "1");
        Apply(new SettingsChange().Remove("A").Set("B", "2").By("ada").Command);

        var history = SettingsStateMachine.DescribeHistory(state);

        Assert.Equal([(2L, Date, "ada"), (1L, Date, "")], history.Select(entry => (entry.Revision, entry.Date, entry.Author)));
        Assert.Equal([new("A", "1", null), new("B", null, "2")], history[0].Changes);
        Assert.Equal([new("A", null, "1")], history[1].Changes);
    }

    [Fact]
    public void Undo_restores_exactly_the_keys_of_its_change()
    {
        Apply(new SettingsChange().SetList("List", "a", "b").Command);
        Apply(new SettingsChange().Remove("List").Set("Mail", "on").Command);
        Set("Mail:Host", "later");

        Assert.Equal(SettingsOutcome.Applied, Undo(2).Outcome);

        Assert.Equal(["List:$replace", "List:0", "List:1", "Mail:Host"], state.Values.Keys);
        Assert.Equal(4, state.History[^1].Number);
    }

    [Theory]
    [InlineData(1, "'A' was changed again after revision 1")]
    [InlineData(3, "The history has no revision 3")]
    public void Undo_overwrites_no_later_change(long revision, string reason)
    {
        Set("A", "1");
        Set("A", "2");

        Assert.StartsWith(reason, Undo(revision).Reason, StringComparison.Ordinal);
        Assert.Equal("2", state.Values["A"]);
    }

    [Fact]
    public void Undo_does_not_mix_two_versions_of_a_list()
    {
        Apply(new SettingsChange().SetList("List", "x").Command);
        Apply(new SettingsChange().SetList("List", "x", "y").Command);

        Assert.StartsWith("'List:1' was changed again", Undo(1).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void History_forgets_the_oldest_changes()
    {
        for (var i = 0; i < 300; i++) Set("Busy", $"{i}");

        Assert.Equal(SettingsStateMachine.MaxRevisions, state.History.Count);
        Assert.Equal([201, 202], state.History.Take(2).Select(change => change.Number));
    }

    [Fact]
    public void Largest_change_can_be_undone()
    {
        Apply(CreateChange("a"));
        var before = state.Values;

        Apply(new SettingsCommand.Change([], [.. before.Keys.Select(key => new Setting(key, Value: null)), .. CreateChange("b").Writes]));
        Undo(2);

        Assert.Equal(SettingsStateMachine.MaxKeys, before.Count);
        Assert.Equal(before, state.Values);
        Assert.Contains("the limit is 4096", Apply(new SettingsChange().Set("x", "").Command).Reason, StringComparison.Ordinal);

        static SettingsCommand.Change CreateChange(string prefix) =>
            new([], [.. Enumerable.Range(0, SettingsStateMachine.MaxKeys).Select(i => new Setting($"{prefix}{i}".PadRight(31, '-'), ""))]);
    }

    [Fact]
    public void Largest_state_fits_into_a_frame()
    {
        for (var change = 0; change < SettingsStateMachine.MaxRevisions; change++)
            Apply(new SettingsCommand.Change([], [new("K0", change % 2 == 0 ? "a" : "b")], Pad(change)));
        foreach (var letter in "äöü")
            for (var key = 1; key < 8; key++) Set($"K{key}", new(letter, 16_380));
        foreach (var change in state.History)
            Apply(new SettingsCommand.Reject(change.Number, new(Pad(0), Pad(0), new('+', 256), IsCausedByChange: true)));

        var bytes = new ArrayBufferWriter<byte>();
        SettingsStateMachine.Instance.StateSerializer.Serialize(state, bytes);

        Assert.InRange(bytes.WrittenCount, 1, 4 << 20);
        static string Pad(int number) => $"{number}".PadRight(1_000, 'ä');
    }

    [Theory]
    [InlineData(false, false, "first"), InlineData(false, true, "second")]
    [InlineData(true, false, "first"), InlineData(true, true, "first")]
    public void Change_keeps_the_first_report_that_blames_it_or_else_the_first(bool firstBlames, bool secondBlames, string kept)
    {
        Set("Max", "1");

        Apply(new SettingsCommand.Reject(1, new("first", "Limits", "Max", firstBlames)));
        Apply(new SettingsCommand.Reject(1, new("second", "Limits", "Max", secondBlames)));

        Assert.Equal(kept, state.History[0].Rejection!.Process);
    }

    [Fact]
    public void Clone_for_tests_gets_the_settings_of_the_original_only_by_an_undo()
    {
        Set("Database", "production");
        Assert.Same(state, SettingsStateMachine.Instance.ApplyRestore(state, isClone: false, default));

        state = SettingsStateMachine.Instance.ApplyRestore(state, isClone: true, default);
        Assert.Empty(state.Values);

        Undo(state.Revision);
        Assert.Equal("production", state.Values["database"]);
    }

    private void Set(string key, string value) => Apply(new SettingsChange().Set(key, value).Command);

    private SettingsResult Undo(long revision) => Apply(new SettingsCommand.Undo(revision, "ada"));

    private SettingsResult Apply(SettingsCommand command)
    {
        (state, var result) = SettingsStateMachine.Instance.Apply(state, command, new() { WallClock = Date });
        return result;
    }
}
