using System.Collections.Immutable;
using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

public sealed class BackupUpgradeTestTests : IDisposable
{
    private readonly VirtualCluster<Balances, Payment, int> test = Wallets.Start();
    private readonly string path = Path.GetTempFileName();

    public BackupUpgradeTestTests() => test.Pay(100, -5, -7);

    [Fact]
    public async Task Safe_release_returns_the_migrated_state()
    {
        test.TakeSnapshots();
        test.Pay(1, 1);
        await BackUp();

        var result = BackupUpgradeTest.Run(path, new Wallet(), new Wallet { Levels = (1, 2), Upgrade = ToUpperCase });

        Assert.Equal((90, 2), (result.State.ByAccount["ACME"], result.CommandCount));
    }

    [Fact]
    public Task Changed_rule_is_named_by_its_first_command() =>
        AssertUnsafe(Wallet.Changed, @"""Amount"":-5} at \S+, state.ByAccount\[].Value differs");

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public Task First_command_is_also_found_if_the_state_is_compared_only_at_intervals()
    {
        test.Pay(test.Main, new string('x', 500_000), 1);
        test.TakeSnapshots();
        test.Pay([.. Enumerable.Range(0, 100).Select(number => 8 - number)]);

        return AssertUnsafe(Wallet.Changed, @"""Amount"":-1} at");
    }

    [Fact]
    public Task Changed_result_is_found() => AssertUnsafe(new Wallet { Result = 1 }, @"""Amount"":100}.*result differs");

    [Fact]
    public Task New_exception_is_found() => AssertUnsafe(
        new Wallet { GetAmount = (payment, _) => (int)checked((uint)payment.Amount) }, "-5}.*throws nothing, the new one .*Overflow");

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

        return AssertUnsafe(release, "gives another state.ByAccount.* each time");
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
        AssertUnsafe(new OtherCommands(), "the new version cannot apply the command.*100");

    [Fact]
    public Task Snapshot_that_cannot_be_read_is_found()
    {
        test.TakeSnapshots();

        return AssertUnsafe(CreateOtherProgram(), "the new version cannot read the snapshot.*ByAccount");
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

        var result = BackupUpgradeTest.Run(path, machine, new Wallet().AsNamed());
        var violation = Assert.Throws<PropertyViolationException>(() => BackupUpgradeTest.Run(path, machine, Wallet.Changed.AsNamed()));

        Assert.Equal((18, commandCount), (Assert.Single(result.State.ByAccount).Value, result.CommandCount));
        Assert.Contains(":-2}", violation.Message, StringComparison.Ordinal);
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

        var result = BackupUpgradeTest.Run(path, machine, machine);

        Assert.Equal(node.LatestState.State.ByAccount["Time"], result.State.ByAccount["Time"]);
    }

    [Fact]
    public async Task State_machine_that_the_backup_lacks_does_not_pass()
    {
        await BackUp();
        var machine = new Wallet().AsNamed();

        AssertRefused(() => BackupUpgradeTest.Run(path, machine, machine), "has no data of the state machine 'wallet'");
    }

    [Fact]
    public void Renamed_state_machine_is_refused() =>
        AssertRefused(() => BackupUpgradeTest.Run(path, new Wallet().AsNamed(), new Wallet().AsNamed("purse")), "keep its name");

    [Fact]
    public void Incomplete_file_is_refused() => AssertRefused(() => BackupUpgradeTest.Run(path, new Wallet(), new Wallet()), "is cut off");

    public void Dispose()
    {
        test.Dispose();
        File.Delete(path);
    }

    private static Release<DocumentedChanges.Total, int, DocumentedChanges.Total> CreateOtherProgram() =>
        new(new(0), [], (state, _, _) => (state, state));

    private static Balances ToUpperCase(Balances state) =>
        new(state.ByAccount.ToImmutableDictionary(account => account.Key.ToUpperInvariant(), account => account.Value));

    private static void AssertRefused(Action run, string pattern) => Assert.Matches(pattern, Assert.Throws<ArgumentException>(run).Message);

    private async Task AssertUnsafe<TState, TCommand, TResult>(PlainStateMachine<TState, TCommand, TResult> release, string pattern)
    {
        await BackUp();
        var violation = Assert.Throws<PropertyViolationException>(() => BackupUpgradeTest.Run(path, new Wallet(), release));
        Assert.Matches(pattern, violation.Message);
    }

    private async Task BackUp()
    {
        using var backup = await test.Main.Node.CreateBackupAsync(new("wallet"), allowStale: true);
        await using var file = File.Create(path);
        await backup.WriteToAsync(file);
    }

    private sealed class OtherCommands : PlainStateMachine<Balances, int, int>
    {
        public override Balances InitialState => new Wallet().InitialState;

        public override (Balances State, int Result) Apply(Balances state, int command, ApplyContext context) => (state, 0);
    }
}
