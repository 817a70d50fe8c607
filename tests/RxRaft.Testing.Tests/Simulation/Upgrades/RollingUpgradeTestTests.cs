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

    private static string GetFailure(NewAccount version) => Assert.Throws<PropertyViolationException>(() => Run(version, seed: 1)).Message;

    private static void Run(NewAccount version, ulong seed) => RollingUpgradeTest.Run(
        new WorkloadDefinition<OldAccount.State, OldAccount.Command, long>(
            new OldAccount(), (random, _, _) => new OldAccount.Deposit(random.NextInt(5) - 1)),
        new WorkloadDefinition<NewAccount.State, NewAccount.Command, long>(version, (random, _, _) => random.NextBool(0.2)
            ? new NewAccount.Reset()
            : new NewAccount.Deposit(random.NextInt(5) - 1, random.NextBool(0.2) ? "rent" : null)),
        seed);
}
