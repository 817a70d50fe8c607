using System.Linq;
using System.Text.Json.Nodes;

namespace RxRaft.Tool;

/// <summary>Which nodes <c>rxraft snapshot</c> reaches, and how it reports the others.</summary>
[Trait(Category.Name, Category.Integration)]
public sealed class SnapshotCommandTests : IAsyncLifetime
{
    private readonly Replicas replicas = new();

    public async ValueTask InitializeAsync() => await replicas.StartAll();

    public ValueTask DisposeAsync() => replicas.DisposeAsync();

    [Fact]
    public async Task Every_node_takes_a_snapshot()
    {
        var run = (await Run(S1, S2, S3)).Succeeds();

        Assert.Equal(["S1", "S2", "S3"], run.Lines.Select(line => line.Split(" has a snapshot")[0]));
        foreach (var id in replicas.Ids) Assert.True(await HasSnapshot(id));
    }

    [Fact]
    public async Task Node_that_is_down_fails_the_command_after_the_others_are_done()
    {
        await replicas.Stop(S1);

        var run = await Run(S1, S2, S3);

        Assert.Equal(ExitCode.Degraded, run.Code);
        Assert.Matches("S2 has a snapshot.*\n.*S3 has a snapshot", run.Output);
        Assert.Matches("did not answer(.|\n)*rxraft: No snapshot is confirmed at S1:", run.Errors);
    }

    [Fact]
    public async Task Node_that_refuses_fails_the_command_after_the_others_are_done()
    {
        await replicas.Wipe(S1);
        await replicas.Start(S1);

        var run = await Run(S1, S2, S3);

        Assert.Equal(ExitCode.Degraded, run.Code);
        Assert.Matches("S2 has a snapshot.*\n.*S3 has a snapshot", run.Output);
        Assert.Matches("S1: .*no state to save", run.Errors);
    }

    [Fact]
    public async Task Member_without_an_address_fails_the_command()
    {
        var run = await Run(S1, S2);

        Assert.Equal(ExitCode.Degraded, run.Code);
        Assert.Contains("No snapshot is confirmed at S3:", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dead_address_of_no_member_does_no_harm() => (await Run(S4, S1, S2, S3)).Succeeds("S3 has a snapshot");

    [Fact]
    public async Task Single_address_means_only_that_node()
    {
        var run = (await Run(S2)).Succeeds("S2 has a snapshot");

        Assert.Contains("No snapshot is confirmed at S1, S3.", run.Errors, StringComparison.Ordinal);
        Assert.False(await HasSnapshot(S1));
    }

    [Fact]
    public async Task Failure_at_all_nodes_keeps_its_exit_code() =>
        (await ToolRun.Run("snapshot", "--url", GetUrls(S4, S1, S2))).Fails(ExitCode.NotAllowed, "No node has confirmed a snapshot");

    [Fact]
    public async Task Json_is_a_status_with_the_answer_of_each_address()
    {
        var run = await replicas.RunAt(S3, "snapshot", "--json", "--url", GetUrls(S1, S2));

        Assert.NotEqual(0UL, run.ReadJson<ClusterStatus>().Node.SnapshotIndex);
        Assert.Equal([1, 2, 3], JsonNode.Parse(run.Output)!["answers"]!.AsArray().Select(answer => (int)answer!["node"]!["id"]!));
    }

    private string GetUrls(params NodeId[] nodes) => string.Join(',', nodes.Select(replicas.GetUrl));

    private Task<ToolRun> Run(params NodeId[] nodes) =>
        ToolRun.Run("snapshot", "--url", GetUrls(nodes), "--token-file", replicas.GetPath("token"));

    private async Task<bool> HasSnapshot(NodeId id) =>
        (await replicas.RunAt(id, "status", "--json")).ReadJson<ClusterStatus>().Node.SnapshotIndex > 0;
}
