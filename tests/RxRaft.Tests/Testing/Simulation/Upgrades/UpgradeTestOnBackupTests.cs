using System.Collections.Immutable;
using System.IO;
using System.Linq;
using System.Text.Json.Serialization;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class UpgradeTestOnBackupTests : IDisposable
{
    private readonly VirtualCluster<Balances, Payment, int> test = Wallets.Start();
    private readonly string path = Path.GetTempFileName();

    public UpgradeTestOnBackupTests() => test.Pay(100, -5, -7);

    [Fact]
    public async Task Safe_release_returns_the_migrated_state()
    {
        test.TakeSnapshots();
        test.Pay(1, 1);
        await BackUp();

        var result = UpgradeTest.RunOnBackup(new Wallet { Levels = (1, 2), Upgrade = ToUpperCase }, path);

        Assert.Equal((90, 2, 2), (result.State.ByAccount["ACME"], result.CommandCount, result.CheckedCommandCount));
    }

    [Fact]
    public Task Changed_rule_is_found() => AssertUnsafe(Wallet.Changed, "differs from what the node had.*FeatureLevel >= 2");

    [Fact]
    public async Task Commands_after_the_digest_do_not_count_as_checked()
    {
        test.Await(test.Main.ProposeAsync(new("Acme", 1)));
        await BackUp();

        var result = UpgradeTest.RunOnBackup(new Wallet(), path);

        Assert.Equal((4, 3, 0), (result.CommandCount, result.CheckedCommandCount, result.UntestedCommands.Count));
    }

    [Fact]
    public async Task Backup_without_commands_has_tested_none()
    {
        test.TakeSnapshots();
        await BackUp();

        var result = UpgradeTest.RunOnBackup(Wallet.Changed, path);

        Assert.Equal((0, 1), (result.CheckedCommandCount, result.UntestedCommands.Count));
    }

    [Fact]
    public Task Changed_contract_is_found() => AssertUnsafe(new OtherState(), "contract of level 1 has changed.*ByAccount");

    [Fact]
    public Task Migration_that_fails_on_the_real_data_is_found()
    {
        test.Pay(test.Main, "acme", 1);

        return AssertUnsafe(new Wallet { Levels = (1, 2), Upgrade = ToUpperCase }, "UpgradeState to level 2 throws.*ACME");
    }

    [Fact]
    public Task Migration_that_is_not_repeatable_is_found()
    {
        var calls = 0;
        var release = new Wallet { Levels = (1, 2), Upgrade = state => new(state.ByAccount.Add("calls", calls++)) };

        return AssertUnsafe(release, "level 2 gives a different state.ByAccount");
    }

    [Fact]
    public Task Migrated_state_that_a_snapshot_would_change_is_found() => AssertUnsafe(
        new Wallet { Levels = (1, 2), Upgrade = state => new(state.ByAccount.WithComparers(StringComparer.InvariantCulture)) },
        "level 2 does not survive a snapshot");

    [Fact]
    public Task Release_that_has_dropped_the_active_level_is_found() =>
        AssertUnsafe(new Wallet { Levels = (2, 2) }, "the backup has level 1");

    [Fact]
    public Task Command_that_cannot_be_read_is_found() =>
        AssertUnsafe(new OtherCommands(), "this release cannot apply the command.*100");

    [Fact]
    public Task Snapshot_that_cannot_be_read_is_found()
    {
        test.TakeSnapshots();

        return AssertUnsafe(new Stricter(), "this release cannot read the snapshot");
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public async Task State_machine_gets_only_its_own_data(bool isInSnapshot, int commandCount)
    {
        test.TakeSnapshots();
        var machine = test.DeployNamed(new Wallet());
        test.Pay(test.Named, "Named", 20);
        if (isInSnapshot) test.TakeSnapshots();
        test.Pay(-1);
        test.Pay(test.Named, "Named", -2);
        await BackUp();

        var result = UpgradeTest.RunOnBackup(machine, path);

        Assert.Equal((18, commandCount), (Assert.Single(result.State.ByAccount).Value, result.CommandCount));
        Assert.Throws<PropertyViolationException>(() => UpgradeTest.RunOnBackup(Wallet.Changed.AsNamed(), path));
    }

    [Fact]
    public async Task State_machine_that_is_younger_than_the_snapshot_gets_the_clock_of_the_cluster()
    {
        test.Pay(1);
        test.TakeSnapshots();
        var machine = test.DeployNamed(new Wallet { GetAmount = (_, context) => (int)context.ElapsedTime.TotalMilliseconds });
        var node = test.Named;
        test.Pay(node, "Time", 0);
        await BackUp();

        var result = UpgradeTest.RunOnBackup(machine, path);

        Assert.Equal(node.LatestState.State.ByAccount["Time"], result.State.ByAccount["Time"]);
    }

    [Fact]
    public async Task State_machine_that_the_backup_lacks_does_not_pass()
    {
        await BackUp();
        var machine = new Wallet().AsNamed();

        AssertRefused(() => UpgradeTest.RunOnBackup(machine, path), "has no data of the state machine 'wallet'");
    }

    [Fact]
    public void Incomplete_file_is_refused() => AssertRefused(() => UpgradeTest.RunOnBackup(new Wallet(), path), "is cut off");

    public void Dispose()
    {
        test.Dispose();
        File.Delete(path);
    }

    private static Balances ToUpperCase(Balances state) =>
        new(state.ByAccount.ToImmutableDictionary(account => account.Key.ToUpperInvariant(), account => account.Value));

    private static void AssertRefused(Action run, string pattern) => Assert.Matches(pattern, Assert.Throws<ArgumentException>(run).Message);

    private async Task AssertUnsafe<TState, TCommand, TResult>(PlainStateMachine<TState, TCommand, TResult> release, string pattern)
    {
        await BackUp();
        var violation = Assert.Throws<PropertyViolationException>(() => UpgradeTest.RunOnBackup(release, path));
        Assert.Matches(pattern, violation.Message);
    }

    private async Task BackUp()
    {
        using var backup = await test.Main.Node.CreateBackupAsync(new("wallet"), allowStale: true);
        await using var file = File.Create(path);
        await backup.WriteToAsync(file);
    }

    private sealed class OtherState : PlainStateMachine<ChangedTypes.Total, Payment, int>
    {
        public override ChangedTypes.Total InitialState => new(0);

        public override (ChangedTypes.Total State, int Result) Apply(ChangedTypes.Total state, Payment command, ApplyContext context) =>
            (state, 0);
    }

    /// <summary>Has the contract of <see cref="Balances"/>.</summary>
    private sealed record SmallBalances(ImmutableDictionary<string, int> ByAccount) : IJsonOnDeserialized
    {
        public void OnDeserialized() => ArgumentOutOfRangeException.ThrowIfGreaterThan(ByAccount.Values.Sum(), 10);
    }

    private sealed class Stricter : PlainStateMachine<SmallBalances, Payment, int>
    {
        public override SmallBalances InitialState => new([]);

        public override (SmallBalances State, int Result) Apply(SmallBalances state, Payment command, ApplyContext context) => (state, 0);
    }

    private sealed class OtherCommands : PlainStateMachine<Balances, int, int>
    {
        public override Balances InitialState => new Wallet().InitialState;

        public override (Balances State, int Result) Apply(Balances state, int command, ApplyContext context) => (state, 0);
    }
}
