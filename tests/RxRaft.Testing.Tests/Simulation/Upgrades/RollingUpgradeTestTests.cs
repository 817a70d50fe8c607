using System.Collections.Generic;
using static RxRaft.Tests.DocumentedChanges;

namespace RxRaft.Tests;

/// <summary>The test for two versions finds the typical mistakes, and only those.</summary>
public sealed class RollingUpgradeTestTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Version_that_follows_the_rules_passes(ulong seed)
    {
        Run(new NewAccount(), seed);
    }

    [Fact]
    public void Undeclared_command_is_reported() => Assert.Matches("stopped applying.*reset", GetFailure(new(declaresReset: false)));

    [Fact]
    public void Undeclared_member_is_reported() => Assert.Matches("has no member Note", GetFailure(new(declaresNote: false)));

    [Fact]
    public void Changed_rule_is_reported_with_its_command_and_member() =>
        Assert.Matches("Amount.:-1.*state.Balance differs", GetFailure(new(keepsOldRule: false)));

    [Fact]
    public void Deleted_member_passes_although_old_results_of_keys_still_have_it() => RunRemoval(clearsState: true);

    [Fact]
    public void Deleted_member_that_remains_from_an_earlier_level_is_reported() =>
        Assert.Matches("has no member Note", Assert.Throws<PropertyViolationException>(() => RunRemoval(clearsState: false)).Message);

    [Fact]
    public void Old_version_is_tested_from_each_of_its_levels_although_its_commands_need_the_highest()
    {
        var (old, next) = (new Ladder(maxLevel: 3), new Ladder(maxLevel: 4));

        RollingUpgradeTest.Run(Define(old), Define(next));

        Assert.Equal([1, 2, 3, 4], next.AppliedLevels);

        static Workload<int> Define(Ladder version) => version.CreateWorkload((random, _) => 1 + random.NextInt(3));
    }

    [Fact]
    public void Changed_name_is_reported()
    {
        var (old, next) = (new Shares().CreateWorkload((_, _) => 1), new Shares("shares").CreateWorkload((_, _) => 1));

        var failure = Assert.Throws<ArgumentException>(() => RollingUpgradeTest.Run(old, next));

        Assert.StartsWith("'main' is now named 'shares'", failure.Message);
    }

    [Fact]
    public void Result_that_neither_version_can_store_passes()
    {
        var version = new Shares().CreateWorkload((random, _) => random.NextInt(2));

        RollingUpgradeTest.Run(version, version);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Command_of_a_timer_is_not_taken_for_a_repeated_request()
    {
        var version = new Metronome().CreateWorkload((random, _) => random.NextBool(0.5));

        RollingUpgradeTest.Run(version, version);
    }

    private static void RunRemoval(bool clearsState) => RollingUpgradeTest.Run(
        new Release<Noted, int, Noted>(new(0, "note"), [], (state, _, _) => (state with { Count = 1 }, state))
        {
            Levels = (1, 2),
            Upgrade = state => clearsState ? state with { Note = null } : state,
        }.CreateWorkload((_, _) => 1),
        new Release<Total, int, Total>(new(0), [], (state, _, _) => (new(1), state)) { Levels = (2, 2) }.CreateWorkload((_, _) => 1));

    private static string GetFailure(NewAccount version) => Assert.Throws<PropertyViolationException>(() => Run(version, seed: 1)).Message;

    private static void Run(NewAccount version, ulong seed) => RollingUpgradeTest.Run(
        new OldAccount().CreateWorkload(OldAccount.Command (random, _) => new OldAccount.Deposit(random.NextInt(5) - 1)),
        version.CreateWorkload(NewAccount.Command (random, _) => random.NextBool(0.2)
            ? new NewAccount.Reset()
            : new NewAccount.Deposit(random.NextInt(5) - 1, random.NextBool(0.2) ? "rent" : null)),
        seed);

    /// <summary>Each command is the level that it needs.</summary>
    private sealed class Ladder(int maxLevel) : PlainStateMachine<int, int, int>
    {
        public SortedSet<int> AppliedLevels { get; } = [];

        public override int InitialState => 0;

        public override int MaxFeatureLevel => maxLevel;

        public override int GetFeatureLevel(int command) => command;

        public override (int State, int Result) Apply(int total, int command, ApplyContext context)
        {
            AppliedLevels.Add(context.FeatureLevel);
            return (total + command, total);
        }
    }

    private sealed class Shares(string name = "main") : PlainStateMachine<int, int, double>
    {
        public override string Name => name;

        public override int InitialState => 0;

        public override (int State, double Result) Apply(int total, int amount, ApplyContext context) => (total + amount, 1.0 / amount);
    }

    /// <summary>The state is the time of the next beat. Clients can send the command of the timer, too.</summary>
    private sealed class Metronome : PlainStateMachine<TimeSpan, bool, int>
    {
        public override TimeSpan InitialState => TimeSpan.Zero;

        public override RaftTimer<TimeSpan>? GetNextTimer(TimeSpan next) => At(next, true);

        public override (TimeSpan State, int Result) Apply(TimeSpan next, bool isBeat, ApplyContext context) =>
            (isBeat && next <= context.ElapsedTime ? context.ElapsedTime + TimeSpan.FromMilliseconds(20) : next, 0);
    }
}
