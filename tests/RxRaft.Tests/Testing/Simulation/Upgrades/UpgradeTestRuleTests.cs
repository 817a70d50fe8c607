using System.Collections.Immutable;
using System.IO;

namespace RxRaft.Tests;

/// <summary>What the replay of recordings finds if the types stay the same.</summary>
public sealed class UpgradeTestRuleTests : RecordingTestBase
{
    private static readonly Func<Balances, Balances> AddBonus = state => new(state.ByAccount.SetItem("bonus", 1));

    public UpgradeTestRuleTests() => Release(Pay(new()));

    [Fact]
    public void Changed_rule_is_named_by_its_command_and_member_with_both_remedies() => AssertUnsafe(
        Pay(Wallet.Changed),
        @"after the command .*""Amount"":-\d}.* state.ByAccount.account \d is -?\d+, but was recorded as -?\d+\. .*main.level-1.json.*"
            + "is released: .*FeatureLevel >= 2, and override MaxFeatureLevel to return 2.* not, .*RXRAFT_RECORD=main.level-1$");

    [Fact]
    public void Changed_rule_passes_with_its_level() => Release(Pay(new()
    {
        Levels = (1, 2),
        GetAmount = (payment, context) => context.FeatureLevel >= 2 ? Math.Abs(payment.Amount) : payment.Amount,
    }));

    [Fact]
    public void Changed_rule_is_found_although_the_level_is_raised() => AssertUnsafe(
        Pay(new() { Levels = (1, 2), GetAmount = Wallet.Changed.GetAmount }), @"level 1 is released: .*FeatureLevel >= 2\.");

    [Fact]
    public void Rule_that_no_longer_changes_a_member_is_found() =>
        AssertUnsafe(Pay(new() { GetAmount = (payment, context) => context.Index.Value > 30 ? 0 : payment.Amount }), "is unchanged, but");

    [Fact]
    public void Changed_result_is_found() => AssertUnsafe(Pay(new() { Result = 1 }), "result is 1, but was recorded as 0");

    [Fact]
    public void New_exception_is_found() => AssertUnsafe(
        Pay(new() { GetAmount = (payment, _) => (int)checked((uint)payment.Amount) }),
        "throws OverflowException, but the recording has no exception");

    [Fact]
    public void Exception_that_is_no_longer_thrown_is_found()
    {
        File.Delete(GetPath(1));
        Release(Pay(new() { GetAmount = (payment, _) => (int)checked((uint)payment.Amount) }));

        AssertUnsafe(Pay(new()), "throws no exception, but the recording has OverflowException");
    }

    [Fact]
    public void Replay_gives_each_command_its_recorded_context()
    {
        File.Delete(GetPath(1));
        var timed = Pay(new()
        {
            GetAmount = (_, now) => HashCode.Combine(now.Index.Value, now.Term.Value, now.ElapsedTime, now.WallClock) % 1_000,
        });
        var recorded = Release(timed).State;

        Assert.Equal(recorded.ByAccount, UpgradeTest.Run(timed, Folder).State.ByAccount);
    }

    [Fact]
    public void Replay_does_not_use_the_generator() =>
        UpgradeTest.Run(Pay(new()) with { GenerateCommand = (_, _, _) => throw new InvalidOperationException() }, Folder);

    [Fact]
    public void Rule_that_is_not_deterministic_is_not_recorded()
    {
        File.Delete(GetPath(1));
        var calls = 0;

        AssertUnsafe(Pay(new() { GetAmount = (_, _) => calls++ }), "when it is applied to the same state again");

        Assert.False(File.Exists(GetPath(1)));
    }

    [Fact]
    public void Result_has_the_migrated_state_of_the_oldest_recording()
    {
        var old = Release(Pay(new()));

        var result = Release(Pay(new() { Levels = (1, 2), Upgrade = AddBonus }));

        Assert.Equal(old.State.ByAccount.Add("bonus", 1), result.State.ByAccount);
        Assert.Equal("checked 75 of 75 commands; untested commands: none", $"{result}");
    }

    [Fact]
    public void Changed_migration_of_old_data_is_found()
    {
        Release(Pay(new() { Levels = (1, 2) }));

        AssertUnsafe(
            Pay(new() { Levels = (1, 2), Upgrade = state => state.ByAccount.IsEmpty ? state : AddBonus(state) }),
            "UpgradeState has changed: state.ByAccount.bonus is 1, but was recorded as absent.*UpgradeState for level 3");
    }

    [Fact]
    public void Migration_that_throws_for_old_data_is_found() => AssertUnsafe(
        Pay(new() { Levels = (1, 2), Upgrade = state => new(state.ByAccount.ToImmutableDictionary(_ => "all", account => account.Value)) }),
        "UpgradeState to level 2 throws. ArgumentException");

    [Fact]
    public void Recording_is_replayed_when_its_migration_and_the_earlier_files_are_deleted()
    {
        var second = Release(Pay(new() { Levels = (1, 2), Upgrade = state => state.ByAccount.IsEmpty ? state : AddBonus(state) }));
        File.Delete(GetPath(1));

        var third = UpgradeTest.Run(Pay(new() { Levels = (2, 2) }), Folder);

        Assert.Equal(second.CommandCount - 30, third.CommandCount);
        Assert.Equal(1, third.State.ByAccount["bonus"]);
    }

    [Fact]
    public void Initial_state_must_contain_the_deleted_migration()
    {
        Release(Pay(new() { Levels = (1, 2), Upgrade = AddBonus }));

        AssertUnsafe(Pay(new() { Levels = (2, 2) }), "InitialState has changed, or lacks what UpgradeState did.*bonus is absent");
    }

    [Fact]
    public void Result_that_no_release_can_store_passes()
    {
        File.Delete(GetPath(1));

        Release(Define(0, new Divide(0), new Divide(1)));

        Assert.Contains(File.ReadLines(GetPath(1)), line => line.Contains("""{"divide":{"By":0}},"digest":""", StringComparison.Ordinal));
    }

    [Fact]
    public void Order_of_a_list_is_compared()
    {
        File.Delete(GetPath(1));
        Release(Define(ImmutableList.Create(1, 2), new Keep<ImmutableList<int>>()));

        AssertUnsafe(
            Define(ImmutableList.Create(2, 1), new Keep<ImmutableList<int>>()),
            @"InitialState has changed: state is \[2,1], but was recorded as \[1,2]");
    }

    [RaftCommand("divide")]
    private sealed record Divide(int By) : ICommand<int, double>
    {
        public (int, double) Apply(int state, ApplyContext context) => (state, 1.0 / By);
    }

    [RaftCommand("keep")]
    private sealed record Keep<TState> : ICommand<TState, bool>
    {
        public (TState, bool) Apply(TState state, ApplyContext context) => (state, true);
    }
}
