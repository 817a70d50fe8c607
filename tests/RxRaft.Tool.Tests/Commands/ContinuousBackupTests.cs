using System.Collections.Concurrent;
using System.Linq;
using System.Text.Json;
using System.Threading;
using FeatureFlags;
using RxRaft.Storage;

namespace RxRaft.Tool;

[Trait(Category.Name, Category.Integration)]
public sealed class ContinuousBackupTests
{
    [Fact]
    public async Task Operator_finds_a_wrong_command_and_restores_the_state_before_it()
    {
        await using var replicas = new Replicas(count: 1);
        await replicas.StartAll("Snapshots:TrailingEntries=0");
        await using var follower = new Follower(replicas);
        await follower.WaitUntilCurrent();
        await replicas.SetFlag(S1, "right");
        await replicas.SetFlag(S1, "wrong");
        (await replicas.RunAt(S1, "snapshot")).Succeeds();
        await follower.WaitUntilCurrent();

        var found = (await ToolRun.Run("log", "--backup", follower.Directory, "--search", "wrong", "--json")).ReadJson<JsonElement>();
        await replicas.Wipe(S1);
        (await Restore(follower.Directory, replicas, $"{found.GetProperty("index").GetUInt64() - 1}")).Succeeds();
        await replicas.StartAll();

        Assert.Equal("S1", found.GetProperty("by").GetString());
        Assert.Equal(["right"], await replicas.GetFlags(S1));
        await follower.WaitUntilCurrent();
        (await ToolRun.Run("verify", follower.Directory)).Succeeds("The cluster was restored or re-created here.").Succeeds("are intact");
    }

    [Fact]
    public async Task Erasure_is_reported_for_each_member_and_leaves_no_gap_in_the_backup()
    {
        await using var replicas = new Replicas();
        await replicas.StartAll();
        await using var follower = new Follower(replicas);
        await follower.WaitUntilCurrent();
        await replicas.Stop(S3);
        await replicas.SetFlag(S1, "secret");

        var run = await replicas.RunAt(S2, "erase");

        Assert.Equal(ExitCode.Degraded, run.Code);
        Assert.Equal(["S1 has er", "S2 has er", "S3 still ", "Backups s"], run.Lines.Select(line => line[..9]));
        await follower.WaitUntilCurrent();
        Assert.Single(BackupChain.ListAll(follower.Directory));
    }

    [Fact]
    public async Task Second_backup_into_a_directory_and_a_wrong_token_are_refused()
    {
        await using var replicas = new Replicas(count: 1);
        await replicas.StartAll();
        await using var follower = new Follower(replicas);
        await follower.WaitUntilCurrent();

        (await replicas.RunAt(S1, "backup", follower.Directory, "--follow")).Fails(ExitCode.Refused, "is in use");
        (await replicas.RunAt(S1, "backup", replicas.GetPath(S1), "--follow")).Fails(ExitCode.Refused, "is the data directory");
        (await ToolRun.Run("backup", "other", "--follow", "--url", replicas.GetUrl(S1))).Fails(ExitCode.NotAllowed, "token");
    }

    [Theory]
    [InlineData("2027-01-10 14:00", "has no zone")]
    [InlineData("14:00", "a time like")]
    [InlineData("01/10/2027 14:00Z", "a time like")]
    [InlineData("1,207", "the index of an entry")]
    public async Task Ambiguous_point_is_refused(string point, string problem) =>
        (await ToolRun.Run("restore", typeof(Follower).Assembly.Location, "--data", "x", "--node", "1", "--to", point))
            .Fails(ExitCode.Usage, problem);

    [Theory]
    [InlineData("--keep does not work with --follow", "--follow", "--keep", "3")]
    [InlineData("--keep-days needs --follow", "--keep-days", "3")]
    [InlineData("--keep-days is 0", "--follow", "--keep-days", "0")]
    public async Task Options_that_do_not_fit_are_refused(string problem, params string[] options) =>
        (await ToolRun.Run(["backup", "backups", .. options])).Fails(ExitCode.Usage, problem);

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Restore_to_each_of_100_points_gives_the_state_that_the_cluster_had_despite_kills()
    {
        var random = new Random(1);
        await using var replicas = new Replicas();
        var states = await RunWithKills(replicas, random);
        var directory = replicas.GetPath("backups");
        var ranges = BackupSurvey.Of(BackupDirectory.Open(directory), onProgress: _ => { }).Ranges;
        var points = states.Keys.Where(index => ranges.Exists(range => range.FirstIndex <= index && index <= range.LastIndex)).ToArray();
        random.Shuffle(points);

        await using var clone = new Replicas(count: 1);
        clone.Options["Cluster"] = "past";
        clone.Options["MinElectionTimeout"] = "00:00:00.05";
        foreach (var index in points[..100])
        {
            (await Restore(directory, clone, $"{index}", "--cluster", "past")).Succeeds($"with all entries up to {index}.");
            await clone.Start(S1);
            var restored = await clone.GetService<IRaftClient<Flags>>().ReadStateAsync();
            Assert.Equal(states[index].ByName, restored.ByName);
            await clone.Wipe(S1);
        }
    }

    private static Task<ToolRun> Restore(string backup, Replicas target, string point, params string[] options) =>
        ToolRun.Run(["restore", backup, "--data", target.GetPath(S1), "--node", "1", "--to", point, .. options]);

    /// <returns>The state after each entry, as the nodes have applied it.</returns>
    private static async Task<ConcurrentDictionary<ulong, Flags>> RunWithKills(Replicas replicas, Random random)
    {
        var states = new ConcurrentDictionary<ulong, Flags>();
        var count = 0;
        replicas.Options["Snapshots:Entries"] = "200";
        replicas.Options["Snapshots:TrailingEntries"] = "150";
        foreach (var id in replicas.Ids) await Start(id);
        for (var round = 0; round < 6; round++)
        {
            await using (var follower = new Follower(replicas))
            {
                await Propose(S1, 20);
                await follower.WaitUntilCurrent();
                var victim = round % 2 == 0 ? replicas.Leader : S1;
                var load = Propose(victim == S2 ? S3 : S2, 400);
                await replicas.Stop(victim);
                await load;
                await Start(victim);
                if (round == 5) await follower.WaitUntilCurrent();
            }

            // A killed backup may have written half a block.
            await using var file = File.OpenWrite(BackupChain.ListAll(replicas.GetPath("backups"))[^1].EntryFiles[^1].Path);
            file.SetLength(file.Length - random.Next(60));
        }

        return states;

        async Task Start(NodeId id)
        {
            await replicas.Start(id);
            replicas.GetNode(id).Machines.Get<Flags>().UnguardedAppliedStates.Subscribe(step => states[step.Index.Value] = step.State);
        }

        Task Propose(NodeId id, int total) => Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            for (var i = 0; i < total / 4; i++)
            {
                var number = Interlocked.Increment(ref count);
                await replicas.GetService<IRaftClient<Flags>>(id).ProposeAsync(new SetFlag($"{number * 7 % 500}", number % 3 == 0));
            }
        }));
    }
}
