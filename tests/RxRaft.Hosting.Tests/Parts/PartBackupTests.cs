using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using static RxRaft.TestSupport.HostCluster;

namespace RxRaft.Hosting.Parts;

[Trait(Category.Name, Category.Integration)]
public sealed class PartBackupTests
{
    [Fact]
    public async Task Backup_restores_all_parts_and_new_members_receive_them()
    {
        await using var old = new DurableHosts { AddNode = AddNode };
        await old.StartAll();
        await old[S1].ProposeAsync("main");
        await old[S1].GetPart(Notes.Part).ProposeAsync("in the snapshot");
        await old[S1].Operators.TryTakeSnapshot();
        await old[S2].GetPart(Notes.Part).ProposeAsync(", in the log");
        var path = await old.Save(await old.GetService<RaftOperations>(S1).CreateBackupAsync());

        await using var restored = new DurableHosts("clone") { AddNode = AddNode };
        await DataDirectory.RestoreAsync(path, restored.GetPath(S3), S3, new() { Cluster = new("clone") });
        await restored.StartAll();

        Assert.Equal("main", Assert.Single(await restored.ReadEverywhere()));
        Assert.Equal("in the snapshot, in the log, restored", await restored[S1].GetPart(Notes.Part).ReadStateAsync());
    }

    private static void AddNode(IServiceCollection services, IConfiguration section) =>
        services.AddRaft(section, ListStateMachine.Instance).AddPart(Notes.Part);
}
