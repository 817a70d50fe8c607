using System.IO;
using System.Linq;
using System.Threading.Tasks;
using RxRaft.Coordination;

namespace RxRaft.Verification;

/// <summary>native.md: S1, S2 and a client are native, and S3 has a JIT compiler. All features work, and all nodes agree.</summary>
/// <param name="program">The native build of the site's service.</param>
/// <remarks>Each node has a job of its own. On a busy machine, a step can keep a node away until that job raises an alarm.</remarks>
internal sealed class NativeDrill(DrillSite site, string program) : Drill(
    site, size: 3, AlarmKind.RestoreUnconfirmed, AlarmKind.IdentityRejected, WorkerAlarms.PartitionsUnserved, WorkerAlarms.JobOverdue)
{
    private ServiceNode Native => Nodes[0];

    private ServiceNode Jit => Nodes[2];

    protected override string[] GetSettings(ServiceNode node) =>
    [
        .. GetTlsSettings($"node-{node.Id}"), "StateCheckInterval=00:00:02", "Snapshots:TrailingEntries=0", "Limits:MaxFeedBytes=1000000",
        "Transport:MaxClients=10", $"Journal:Directory={Site.GetPath($"journal/{node}")}",
        "Clients:shop:Write:0=main", "Clients:shop:Write:1=locks", "Clients:shop:Write:2=workers", "Clients:shop:Read:0=settings",
    ];

    protected override async Task RehearseAsync()
    {
        await RunToolAsync("certs --cluster ledger --node-ids 1,2,3 --clients shop --out tls", Done, "Created an authority");
        foreach (var node in Nodes.Take(2)) node.NativeProgram = program;
        await StartUnderLoadAsync();
        Expect(await Native.SendAsync("/live"), 200, "^native$");
        Expect(await Jit.SendAsync("/live"), 200, "^JIT$");
        await CompareDigestsAsync();

        await OperateAsync();
        await UseFeaturesAsync(Native, limit: 10);
        await UseClientAsync();
        await KillAsync(Native);
        await KillAsync(Jit);
        await SendSnapshotAsync(from: Native, to: Jit);
        await SendSnapshotAsync(from: Jit, to: Native);
        await UpgradeAsync();
        await RestoreAsync();
        await AuditAsync();

        BeginStep("Replay the journal of a native node");
        await StopAsync(Native);
        await RunToolAsync($"replay journal/{Native}", Done, "");
    }

    private string[] GetTlsSettings(string owner) =>
    [
        $"Tls:CertificatePath={Site.GetPath($"tls/{owner}.pem")}", $"Tls:PrivateKeyPath={Site.GetPath($"tls/{owner}.key")}",
        $"Tls:CertificateAuthorityPath={Site.GetPath("tls/ca.pem")}",
    ];

    /// <summary>Waits for a new check at which all three have the same index, schema and value.</summary>
    private async Task CompareDigestsAsync()
    {
        var earlierIndex = (await Native.SendAsync("/digests")).Text.Split(':')[0];
        PrintEvidence("digests", await WaitForAnswerAsync(Native, "/digests", 200, $@"^(?!{earlierIndex}:)(\S+) \1 \1$"));
    }

    private async Task OperateAsync()
    {
        await TransferAsync(Jit);
        BeginStep("Operate a native leader");
        await TransferAsync(Native);
        await ExpectLogAsync("Leading with the token", Native);
        await ExpectLogAsync("Reported ", Native);
        await WaitForStatusAsync(Done, "can tolerate 1 more failure", [Native]);
        await RunToolAsync("tables", Done, "indexers", [Native]);
        await WaitUntilAsync("it runs a job", () => Task.FromResult(Native.Log.Contains("Closing the books")));
        await RunToolAsync("state", Done, "Mixture", [Native]);
        await RunToolAsync("settings set Limits:MaxItems=many", WrongArguments, "Limits:MaxItems", [Native]);
        Expect(await Native.SendAsync("/raft/can-stop?node=x"), 400, "must be a number");
        Expect(await Native.SendAsync("/gauges"), 200, "term");
        await WaitForAnswerAsync(Native, "/raft/dashboard", 200, "S1 leads");
        await WaitForAnswerAsync(Native, "/raft/dashboard/dashboard.js", 200, "");
    }

    private async Task UseFeaturesAsync(ServiceNode process, int limit)
    {
        Expect(await process.SendAsync("/summary"), 200, "sentReports");
        Expect(await process.SendAsync("/observed"), 200, "sentReports");
        Expect(await process.SendAsync("/echo?number=2"), 200, """left":{"row":2.*overdrawn":{"cents":2.*fail":.1.*inner.*item2":2""");
        Expect(await process.SendAsync("/echo?number=3"), 200, """right":3.*succ":{"row":3.*success":1.5""");
        PrintEvidence("lock", await WaitForAnswerAsync(process, "/lock", 200, @"^\d+$"));
        await RunToolAsync($"settings set Limits:MaxItems={limit}", Done, "", [Native]);
        await WaitForAnswerAsync(process, "/limit", 200, $"^{limit}$");
        await RunToolAsync("settings history", Done, "Limits:MaxItems", [Native]);
        await WaitUntilAsync(
            "it owns a partition", () => Task.FromResult(process.Log.Any(line => line.StartsWith("Indexing", StringComparison.Ordinal))));

        using var events = new StreamReader(await process.OpenEventStreamAsync());
        await WaitUntilAsync(
            "the feed has a deposit", async () => (await events.ReadLineAsync())?.Contains("euros", StringComparison.Ordinal) == true);
    }

    private async Task UseClientAsync()
    {
        BeginStep("Use a native client");
        var client = Site.AddNodes(1, "client")[0];
        client.NativeProgram = program;
        string[] settings =
            ["Cluster=ledger", .. GetTlsSettings("client-shop"), .. Nodes.Select(node => $"Addresses:{node.Id - 1}={node.RaftEndPoint}")];
        client.Run(settings.Select(setting => $"Raft:{setting}"));
        await WaitUntilHealthyAsync(client);
        Expect(await client.SendAsync("/reports?key=report", "{}"), 200, """^{"right":{"count":\d+}}$""");
        await UseFeaturesAsync(client, limit: 20);
        await StopAsync(client);
    }

    private async Task KillAsync(ServiceNode leader)
    {
        BeginStep($"Kill the leader {leader}");
        await TransferAsync(leader);
        leader.Kill();
        await WaitForBookingsAsync();
        await StartAsync(leader);
        await WaitUntilHealthyAsync(Nodes);
        await CompareDigestsAsync();
    }

    private async Task SendSnapshotAsync(ServiceNode from, ServiceNode to)
    {
        BeginStep($"Let {from} send its snapshot to {to}");
        await TransferAsync(from);
        await RunToolAsync("snapshot", Done, "", [from]);
        await StopAsync(to);
        EmptyDirectory(to);
        Start(to);
        await WaitForStatusAsync(NeedsAttention, $"{to}: [^\n]*rxraft replace", [from]);
        await RunToolAsync($"replace {to.Id}", Done, "is a voter again", [from]);
        await ExpectLogAsync($"Snapshot from {from} .* installed", to);
        await WaitUntilHealthyAsync(Nodes);
        await CompareDigestsAsync();
    }

    private async Task UpgradeAsync()
    {
        BeginStep("Upgrade to version 2, and let S2 change to the JIT compiler with its data");
        (Version, Nodes[1].NativeProgram) = (2, null);
        foreach (var node in Nodes) await RestartAsync(node);
        await WaitForAnswerAsync(Native, "/summary", 200, "\"level\":2");
        await CompareDigestsAsync();
    }

    private async Task RestoreAsync()
    {
        BeginStep("Lose all disks, and restore the backup of a native node");
        await Clients.StopAsync();
        await RunToolAsync("backup ledger.backup", Done, "Saved ledger.backup", [Native]);
        foreach (var node in Nodes) node.Kill();
        foreach (var node in Nodes) EmptyDirectory(node);
        await RunToolAsync($"restore ledger.backup --data data/{Native} --node 1", Done, "is now the only member");
        await StartAsync(Nodes);
        await WaitForStatusAsync(Done, "can tolerate 1 more failure");
        Clients.Start();
        await CompareDigestsAsync();
    }
}
