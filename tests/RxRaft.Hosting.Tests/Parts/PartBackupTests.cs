using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting.Parts;

public sealed class PartBackupTests
{
    [Fact]
    public async Task Backup_restores_all_parts_and_new_members_receive_them()
    {
        using var old = new DurableHosts { AddNode = AddNode };
        await old.Start(1, 2, 3);
        await old[1].ProposeAsync("main");
        await old[1].GetPart(Notes.Part).ProposeAsync("in the snapshot");
        await old[1].Operators.TryTakeSnapshot();
        await old[2].GetPart(Notes.Part).ProposeAsync(", in the log");
        var path = await old.Save(await old.GetService<RaftOperations>(1).CreateBackupAsync());

        using var restored = new DurableHosts("clone") { AddNode = AddNode };
        await DataDirectory.RestoreAsync(path, restored.GetPath(3), new(3), new() { Cluster = new("clone") });
        await restored.Start(1, 2, 3);

        Assert.Equal("main", Assert.Single(await restored.ReadEverywhere()));
        Assert.Equal("in the snapshot, in the log, restored", await restored[1].GetPart(Notes.Part).ReadStateAsync());
    }

    private static void AddNode(IServiceCollection services, IConfiguration section) =>
        services.AddRaft(section, ListStateMachine.Instance).AddPart(Notes.Part);
}
