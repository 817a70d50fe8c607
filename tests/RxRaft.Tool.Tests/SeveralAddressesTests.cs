using System.Linq;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace RxRaft.Tool;

/// <summary>What the tool does when its addresses disagree. Imitated nodes vary the status and backup of a real one.</summary>
public sealed class SeveralAddressesTests(SingleReplica fixture) : IClassFixture<SingleReplica>, IAsyncLifetime
{
    private readonly string file = fixture.Replicas.GetPath(Guid.NewGuid());
    private readonly WebApplication app = WebApplication.Create(
        ["Urls=http://127.0.0.1:0", "hostBuilder:reloadConfigOnChange=false", "Logging:Console:LogLevel:Default=None"]);
    private readonly ClusterStatus[] statuses = new ClusterStatus[3];
    private readonly Func<HttpResponse, Task>[] downloads = new Func<HttpResponse, Task>[3];
    private Seq<int> downloaded;
    private byte[] backup = [];

    public async ValueTask InitializeAsync()
    {
        var real = (await fixture.Replicas.RunAt(S1, "status", "--json")).ReadJson<ClusterStatus>();
        backup = await fixture.Replicas.Http.GetByteArrayAsync($"{fixture.Replicas.GetUrl(S1)}/raft/backup?stale=true");
        for (var i = 0; i < statuses.Length; i++)
        {
            statuses[i] = real with { Node = real.Node with { Id = (ulong)i + 1 } };
            downloads[i] = response => response.Body.WriteAsync(backup).AsTask();
        }

        app.MapGet("/{node}", (int node) => statuses[node]);
        app.MapGet("/{node}/backup", (int node, HttpResponse response) =>
        {
            downloaded = downloaded.Add(node);
            return downloads[node](response);
        });
        await app.StartAsync();
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    [Fact]
    public async Task Status_without_a_leader_shows_every_node_and_begins_with_the_latest_log()
    {
        LoseLeader((7, 4), (7, 25), (6, 90));

        var run = await Run("status");

        Assert.Equal(ExitCode.Unavailable, run.Code);
        Assert.Matches(@"\(asked S2\)(.|\n)*no common leader(.|\n)* S1 .* 7:4 .*\n.* S2 .* 7:25 .*\n.* S3 .* 6:90 ", run.Output);
        Assert.Equal(3, JsonNode.Parse((await Run("status", "--json")).Output)!["answers"]!.AsArray().Count);
    }

    [Fact]
    public async Task Status_with_one_leader_has_no_further_table() => Assert.DoesNotContain("IDENTITY", (await Run("status")).Output);

    [Fact]
    public async Task Blank_node_that_reports_the_members_of_its_peers_is_no_further_cluster()
    {
        statuses[0] = statuses[0] with { Node = statuses[0].Node with { ClusterIdentity = default, LastTerm = 0, LastIndex = 0 } };

        (await Run("backup", file, "--stale")).Succeeds();
    }

    [Fact]
    public async Task Stale_backup_comes_from_the_latest_log()
    {
        LoseLeader((7, 4), (7, 25), (6, 90));

        (await Run("backup", file, "--stale")).Succeeds();

        Assert.Equal([1], downloaded.ToArray());
    }

    [Fact]
    public async Task Stale_backup_names_a_later_log_whose_address_was_not_given()
    {
        var member = statuses[0].Members[0];
        statuses[0] = statuses[0] with { Members = [member with { Node = member.Node! with { Id = 5, LastIndex = 1_000 } }] };

        Assert.Contains("S5 has a later log, up to entry 1000", (await Run("backup", file, "--stale")).Succeeds().Errors);
    }

    [Fact]
    public async Task Backup_continues_with_the_next_node_after_a_broken_or_damaged_download()
    {
        downloads[0] = response =>
        {
            response.ContentLength = backup.Length;
            return response.Body.WriteAsync(backup.AsMemory(0, 100)).AsTask();
        };
        downloads[1] = response => response.Body.WriteAsync((byte[])[.. backup[..^1], (byte)~backup[^1]]).AsTask();

        var run = (await Run("backup", file)).Succeeds();

        Assert.Equal(backup, await File.ReadAllBytesAsync(file));
        Assert.Equal(2, run.Errors.Split('\n').Count(line => line.Contains("the next node is tried", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Established_cluster_is_shown_before_a_restored_one_and_nothing_is_saved_or_changed()
    {
        var restored = statuses[0].Node with { ClusterIdentity = new(7), Alarms = [$"{AlarmKind.RestoreUnconfirmed}"] };
        statuses[0] = statuses[0] with { Term = ulong.MaxValue, Node = restored };

        var status = await Run("status");

        Assert.Equal(ExitCode.Degraded, status.Code);
        Assert.Matches(@"\(asked S2\)(.|\n)*DIFFERENT CLUSTERS(.|\n)* S1 .* unconfirmed\r?\n.* S2 .* established", status.Output);
        foreach (var command in new string[][] { ["backup", file], ["backup", file, "--stale"], ["remove", "1"], ["confirm"] })
            (await Run(command)).Fails(ExitCode.Refused, "belong to different clusters");
    }

    [Fact]
    public async Task Restore_is_refused_while_a_member_answers_unless_it_is_a_clone()
    {
        await File.WriteAllBytesAsync(file, backup);
        string[] restore = ["restore", file, "--node", "1", "--data"];
        var address = fixture.Replicas.GetAddress(S1);

        (await ToolRun.Run([.. restore, $"{file}.1"])).Fails(ExitCode.Refused, $"S1 answers at {address}");
        (await ToolRun.Run([.. restore, $"{file}.1", "--cluster", "clone", "--address", $"2={address}"])).Fails(ExitCode.Refused, "S2");
        Assert.False(Path.Exists($"{file}.1"));

        (await ToolRun.Run([.. restore, $"{file}.2", "--cluster", "clone"])).Succeeds("or after rxraft confirm");
        (await ToolRun.Run([.. restore, $"{file}.3", "--no-probe"])).Succeeds();
        Assert.Contains(" restore ", (await ToolRun.Run("log", "--data", $"{file}.3")).Lines[^1]);
    }

    private void LoseLeader(params (ulong Term, ulong Index)[] logs)
    {
        foreach (var (i, (term, index)) in logs.Index())
            statuses[i] = statuses[i] with { Leader = null, Node = statuses[i].Node with { LastTerm = term, LastIndex = index } };
    }

    private Task<ToolRun> Run(params string[] args) =>
        ToolRun.Run([.. args, "--url", string.Join(',', statuses.Select((_, node) => $"{app.Urls.Single()}/{node}"))]);
}
