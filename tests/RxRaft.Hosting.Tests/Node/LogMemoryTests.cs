using System.Linq;
using System.Runtime.CompilerServices;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.Hosting;

/// <summary>A state of a node contains its whole log, so no part of a host may keep an old one.</summary>
public sealed class LogMemoryTests
{
    private const int SnapshotEntries = 30;

    [Fact]
    public async Task Snapshot_frees_the_log_that_a_node_had_at_its_start_and_at_the_election()
    {
        await using var hosts = new DurableHosts(snapshotEntries: SnapshotEntries)
        {
            AddNode = (services, section) => services.AddRaft(section).AddStateMachine(ListStateMachine.Instance).ServeClients(),
        };
        await hosts.StartAll();
        await hosts[S1].ProposeAsync("old");
        await hosts.ReadEverywhere();
        await hosts.Stop(S1, S2, S3);
        await hosts.StartAll();
        using var observer = hosts[S1].Node.Leadership.Subscribe();
        await hosts.ReadEverywhere();
        WeakReference[] commands = [WatchCommand(hosts[S1].Node), WatchCommand(hosts[S2].Node), WatchCommand(hosts[S3].Node)];

        for (var i = 0; i < 2 * SnapshotEntries; i++) await hosts[S1].ProposeAsync("new");
        foreach (var id in hosts.Ids) await hosts.WaitFor(id, state => state.Log.Base.Index.Value >= SnapshotEntries);

        await WaitUntil(() =>
        {
            GC.Collect();
            return System.Array.TrueForAll(commands, command => !command.IsAlive);
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference WatchCommand(RaftNode node) =>
        new(node.State.Log.EntriesAfter(LogIndex.Zero).First(entry => entry.Payload is Payload.Command).Payload);
}
