using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.Hosting.Records;

/// <summary>Reads the history that the hosted backup of a real node has saved.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class HistoryTests : IAsyncLifetime
{
    private readonly DurableHosts hosts;

    public HistoryTests() => hosts = new(count: 1)
    {
        AddNode = (services, section) => services.AddRaft(section).AddStateMachine(new CustomerBook()).AddContinuousBackup(Backups),
    };

    private string Backups => hosts.GetPath("backups");

    private IRaftClient<Customers> Client => hosts.GetService<IRaftClient<Customers>>();

    public async ValueTask InitializeAsync()
    {
        await hosts.Start(S1);
        await WaitForBases(chains: 1);
    }

    public ValueTask DisposeAsync() => hosts.DisposeAsync();

    [Fact]
    public async Task History_has_what_the_change_feed_had_although_snapshots_have_replaced_the_log()
    {
        var feed = Client.ObserveFeed().Replay();
        using var connection = feed.Connect();
        await feed.FirstAsync();
        await Client.ProposeAsync(new Register("ada"), "once");
        await Client.ProposeAsync(new Register("ada"), "once");
        await hosts.GetService<RaftOperations>().TakeSnapshotAsync();
        await Assert.ThrowsAsync<CommandFailedException>(() => Client.ProposeAsync(new Register("eve", Register.Refused)));
        await hosts.GetService<RaftOperations>().TakeSnapshotAsync();
        await Client.ProposeAsync(new Forget("ada"));
        await WaitUntilSaved();

        var steps = await RaftHistory.Open(new CustomerBook(), Backups).ToList();

        var applied = await feed.OfType<FeedItem<Customers>.Applied>().Take(2).ToList();
        Assert.Null(steps[0].Command);
        Assert.Equal(
            applied.Select(item => (item.Position, item.WallClock, (object?)item.Command, item.Result)),
            steps.Skip(1).Select(step => (step.Position, step.WallClock, (object?)step.Command, step.Result)));
        Assert.Equal([(0, 0), (0, 1), (1, 0)], steps.Select(step => (step.Before.ByAddress.Count, step.After.ByAddress.Count)));
    }

    [Fact]
    public async Task First_step_has_the_state_at_the_start()
    {
        await Client.ProposeAsync(new Register("ada"));
        await WaitUntilSaved();
        await Client.ProposeAsync(new Register("bob"));
        await WaitUntilSaved();
        var bob = await RaftHistory.Open(new CustomerBook(), Backups).LastAsync();

        var before = await RaftHistory.Open(new CustomerBook(), Backups, from: bob.WallClock.AddMilliseconds(-1)).ToList();
        var at = await RaftHistory.Open(new CustomerBook(), Backups, from: bob.Position.Index.Value).ToList();

        Assert.Equal([1, 2], before.Select(step => step.After.ByAddress.Count));
        Assert.Equal([2], at.Select(step => step.After.ByAddress.Count));
    }

    [Fact]
    public async Task Gap_is_an_error_and_not_an_old_state()
    {
        await Client.ProposeAsync(new Register("ada"));
        await WaitUntilSaved();
        await hosts.Stop(S1);
        using (new FileStream(Path.Combine(Backups, "lock"), FileMode.Open, FileAccess.ReadWrite, FileShare.None))
        {
            await hosts.Start(S1);
            await Client.ProposeAsync(new Register("bob"));
            await hosts.GetService<RaftOperations>().TakeSnapshotAsync();
        }

        await WaitForBases(chains: 2);

        var seen = new List<ICommand<Customers>?>();
        var failure = await Assert.ThrowsAnyAsync<RaftException>(
            async () => await RaftHistory.Open(new CustomerBook(), Backups).Do(step => seen.Add(step.Command)));
        Assert.Contains("has a gap", failure.Message, StringComparison.Ordinal);
        Assert.Equal([null, new Register("ada")], seen);
        var later = await RaftHistory.Open(new CustomerBook(), Path.Combine(Backups, "chain-0002")).FirstAsync();
        Assert.Equal(["ada", "bob"], later.After.ByAddress.Keys);
    }

    [Fact]
    public async Task Changed_rule_is_an_error()
    {
        await Client.ProposeAsync(new Register("ada"));
        var backup = await hosts.Save(await hosts.GetService<RaftOperations>().CreateBackupAsync());

        var failure = await Assert.ThrowsAnyAsync<RaftException>(async () => await RaftHistory.Open(new Forgetful(), backup));

        Assert.Contains("a rule has changed", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replay_ends_with_its_subscription()
    {
        for (var i = 0; i < 10; i++) await Client.ProposeAsync(new Register($"{i}"));
        await WaitUntilSaved();
        var machine = new Counting();

        await RaftHistory.Open(machine, Backups).Take(3);

        Assert.Equal(2, machine.Count);
    }

    private Task WaitForBases(int chains) =>
        WaitUntil(() => Directory.Exists(Backups) && BackupDirectory.ListChains(Backups).Length == chains);

    private Task WaitUntilSaved()
    {
        var last = hosts.GetNode().State.CommitIndex;
        return WaitUntil(() => BackupChain.ListAll(Backups)[^1].FindLastBlock()?.Last.Index >= last);
    }

    private sealed class Forgetful : RaftStateMachine<Customers>
    {
        public override Customers InitialState => new(ByAddress: []);

        public override (Customers State, TResult Result) Apply<TResult>(
            Customers state, ICommand<Customers, TResult> command, ApplyContext context) =>
            (state, base.Apply(state, command, context).Result);
    }

    private sealed class Counting : RaftStateMachine<Customers>
    {
        public int Count { get; private set; }

        public override Customers InitialState => new(ByAddress: []);

        public override (Customers State, TResult Result) Apply<TResult>(
            Customers state, ICommand<Customers, TResult> command, ApplyContext context)
        {
            Count++;
            return base.Apply(state, command, context);
        }
    }
}
