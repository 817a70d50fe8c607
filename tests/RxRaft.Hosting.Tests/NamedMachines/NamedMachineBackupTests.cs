using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.Hosting.NamedMachines;

[Trait(Category.Name, Category.Integration)]
public sealed class NamedMachineBackupTests
{
    [Fact]
    public async Task Backup_restores_all_state_machines_and_new_members_receive_them()
    {
        await using var old = new DurableHosts { AddNode = AddNode };
        await old.StartAll();
        await old[S1].ProposeAsync("main");
        await GetNotes(old[S1].Node).ProposeAsync("in the snapshot");
        await old[S1].Node.Operators.TryTakeSnapshot();
        await GetNotes(old[S2].Node).ProposeAsync(", in the log");
        var path = await old.Save(await old.GetService<RaftOperations>(S1).CreateBackupAsync());

        await using var restored = new DurableHosts("clone") { AddNode = AddNode };
        await DataDirectory.RestoreAsync(path, restored.GetPath(S3), S3, new() { Cluster = new("clone") });
        await restored.StartAll();

        Assert.Equal("main", Assert.Single(await restored.ReadEverywhere()));
        Assert.Equal("in the snapshot, in the log, restored", await GetNotes(restored[S1].Node).ReadStateAsync());
    }

    private static PlainNode<string, string, string> GetNotes(RaftNode node) => new(node);

    private static void AddNode(IServiceCollection services, IConfiguration section) =>
        services.AddRaft(section).AddStateMachine(ListStateMachine.Instance).AddStateMachine(new Notes());
}
