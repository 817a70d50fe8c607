using System.Collections.Immutable;
using System.IO;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using static RxRaft.Tests.BankExample;

namespace RxRaft.Tests;

/// <summary>What a directory keeps about its node and its cluster.</summary>
public sealed class StoredMetadataTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    [Fact]
    public async Task Identity_and_start_count_survive_the_deletion_of_old_segments()
    {
        var first = await RunAndDeposit(100, account: new string('a', 2_000));
        Assert.False(File.Exists(directory.GetFilePath(StorageFileNames.ForSegment(1))));

        var second = await RunAndDeposit(1);

        Assert.Equal(first.Info with { StartCount = 2, StartId = second.Info.StartId }, second.Info);
        Assert.Equal(first.Metadata, second.Metadata);
    }

    public void Dispose() => directory.Dispose();

    private async Task<(long Balance, NodeInfo Info, ClusterMetadata Metadata)> RunAndDeposit(int count, string account = "ada")
    {
        var members = ClusterConfiguration.Of(1);
        using var storage = directory.OpenStorage();
        await using var node = RaftNode.Start(new()
        {
            Id = TemporaryDirectory.Self,
            InitialConfiguration = members,
            Transport = new InMemoryNetwork(members).Connect(TemporaryDirectory.Self),
            Storage = storage,
            Protocol = ProtocolOptions.Paper with { Snapshots = new() { Entries = 15, TrailingEntries = 2 } },
        }, new Bank());

        await WaitUntil(state => state.Identity.Info.Cluster != ClusterIdentity.None);
        var (accounts, balance) = (node.GetClient<ImmutableDictionary<string, long>>(), 0L);
        for (var i = 0; i < count; i++)
        {
            await WaitUntil(state => state.Compaction.SnapshotInProgress.IsNone);
            balance = await accounts.ProposeAsync(new Deposit(account, 1)).WaitAsync(TestTransport.MaxWait);
        }

        return (balance, node.State.Identity.Info, node.State.Configuration.Metadata);

        Task WaitUntil(Func<NodeState, bool> condition) => node.Transitions.FirstAsync(step => condition(step.State))
            .Timeout(TestTransport.MaxWait).ToTask(System.Reactive.Concurrency.TaskPoolScheduler.Default);
    }
}
