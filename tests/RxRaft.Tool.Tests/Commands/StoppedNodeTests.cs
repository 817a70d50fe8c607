using System.Linq;
using System.Text.Json.Nodes;
using RxRaft.Storage;
using static RxRaft.Tool.ToolRun;

namespace RxRaft.Tool;

/// <summary>The commands for the files of a stopped node.</summary>
public sealed class StoppedNodeTests(SingleReplica fixture) : IClassFixture<SingleReplica>, IAsyncLifetime
{
    private readonly string data = fixture.Replicas.GetPath(S1), scratch = fixture.Replicas.GetPath(Guid.NewGuid());

    public async ValueTask InitializeAsync() => await fixture.Replicas.Stop(S1);

    public ValueTask DisposeAsync() => default;

    [Fact]
    public async Task Status_and_members_describe_the_directory()
    {
        (await Run("status", "--data", data)).Succeeds("S1 of cluster flags").Succeeds("intact");
        Assert.Equal(
            [new(1, IsVoter: true, fixture.Replicas.GetAddress(S1))],
            (await Run("members", "--data", data, "--json")).ReadJson<StoredMember[]>());
    }

    [Fact]
    public async Task Log_shows_commands_and_an_inclusive_range()
    {
        (await Run("log", "--data", data)).Succeeds("""{"Name":"b","IsOn":true}""");
        var lines = (await Run("log", "--data", data, "--from", "2", "--to", "3", "--json")).Output.TrimEnd().Split('\n');

        Assert.Equal([2, 3], lines.Select(line => (int)JsonNode.Parse(line)!["index"]!));
        (await Run("log", "--data", data, "--from", "1000")).Fails(ExitCode.Usage, "has entries 1 to");
    }

    [Fact]
    public async Task Log_of_a_backup_can_be_searched_and_has_the_times_of_commands()
    {
        (await Run("backup", scratch, "--data", data)).Succeeds();

        var row = JsonNode.Parse(Assert.Single((await Run("log", "--backup", scratch, "--search", "\"B\"", "--json")).Lines))!;

        Assert.Equal("""{"set":{"Name":"b","IsOn":true}}""", (string?)row["content"]);
        Assert.InRange((DateTimeOffset)row["time"]!, DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow);
        (await Run("log", "--backup", scratch, "--data", data)).Fails(ExitCode.Usage, "either --data or --backup");
    }

    [Theory]
    [InlineData("status")]
    [InlineData("members")]
    [InlineData("log")]
    [InlineData("recover")]
    public async Task Damaged_directory_ends_with_its_own_exit_code(string command)
    {
        Directory.CreateDirectory(scratch);
        foreach (var file in Directory.GetFiles(data))
        {
            var bytes = await File.ReadAllBytesAsync(file);
            if (bytes.Length > 10_000) bytes[20] ^= 1;
            await File.WriteAllBytesAsync(Path.Combine(scratch, Path.GetFileName(file)), bytes);
        }

        var run = await Run(command, "--data", scratch);

        Assert.Equal(ExitCode.Damaged, run.Code);
        Assert.Contains(scratch, run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cut_off_backup_is_neither_verified_nor_restored()
    {
        (await Run("backup", scratch, "--data", data)).Succeeds();
        (await Run("verify", scratch)).Succeeds("is intact");
        await File.WriteAllBytesAsync(scratch, (await File.ReadAllBytesAsync(scratch))[..^1]);

        (await Run("verify", scratch)).Fails(ExitCode.Damaged, "is cut off");
        (await Run("restore", scratch, "--data", $"{scratch}.d", "--node", "1")).Fails(ExitCode.Damaged, "is cut off");
        Assert.False(Path.Exists($"{scratch}.d"));
    }

    [Fact]
    public async Task Existing_backup_is_replaced_only_on_request_and_by_a_complete_one()
    {
        var file = Path.Combine(Directory.CreateDirectory(scratch).FullName, "backup");
        await File.WriteAllTextAsync(file, "old");

        (await Run("backup", file, "--data", data)).Fails(ExitCode.Refused, "--force");
        (await fixture.Replicas.RunAt(S1, "backup", file, "--force")).Fails(ExitCode.Unavailable, "did not answer");
        Assert.Equal(["old"], Directory.GetFiles(scratch).Select(File.ReadAllText));

        (await Run("backup", file, "--data", data, "--force")).Succeeds();
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
    }

    [Fact]
    public async Task Replay_stops_at_a_reason_or_compares_two_steps()
    {
        var journal = fixture.Replicas.GetPath("journal");

        (await Run("replay", journal, "--break-on", "ElectionWon")).Succeeds("CurrentTerm");
        (await Run("replay", journal, "--diff", "1", "9", "--json")).Succeeds("""{"kind":"Difference","step":9,""");
    }
}
