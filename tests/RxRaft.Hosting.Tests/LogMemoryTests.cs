using System.Linq;
using System.Runtime.CompilerServices;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using RxRaft.Client;

namespace RxRaft.Hosting;

/// <summary>A state of a node contains its whole log, so no part of a host may keep an old one.</summary>
public sealed class LogMemoryTests
{
    private const int SnapshotEntries = 30;

    [Fact]
    public async Task Snapshot_frees_the_log_that_a_node_had_at_its_start_and_at_the_election()
    {
        using var hosts = new DurableHosts(snapshotEntries: SnapshotEntries)
        {
            AddNode = (services, section) => services.AddRaft(section, ListStateMachine.Instance).ServeClients(),
        };
        await hosts.Start(1, 2, 3);
        await hosts[1].ProposeAsync("old");
        await hosts.ReadEverywhere();
        hosts.Stop(1, 2, 3);
        await hosts.Start(1, 2, 3);
        using var observer = hosts[1].Leadership.Subscribe();
        await hosts.ReadEverywhere();
        WeakReference[] commands = [WatchCommand(hosts[1]), WatchCommand(hosts[2]), WatchCommand(hosts[3])];

        for (var i = 0; i < 2 * SnapshotEntries; i++) await hosts[1].ProposeAsync("new");
        for (var id = 1; id <= 3; id++) await hosts.WaitFor(id, state => state.Log.Base.Index.Value >= SnapshotEntries);

        await ServingCluster.WaitUntil(() =>
        {
            GC.Collect();
            return System.Array.TrueForAll(commands, command => !command.IsAlive);
        });
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference WatchCommand(RaftNode node) =>
        new(node.State.Log.EntriesAfter(LogIndex.Zero).First(entry => entry.Payload is Payload.Command).Payload);
}
