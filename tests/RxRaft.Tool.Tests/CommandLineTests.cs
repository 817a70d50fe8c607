using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using static RxRaft.Tool.ToolRun;

namespace RxRaft.Tool;

/// <summary>Bad input gets one line and its exit code, and the tool chooses among several nodes safely.</summary>
public sealed class CommandLineTests(SingleReplica fixture) : IClassFixture<SingleReplica>
{
    private readonly Replicas replicas = fixture.Replicas;

    [Theory]
    [InlineData("stats", "'stats' is unknown here")]
    [InlineData("status --dta x", "'--dta' is unknown here: see rxraft status --help")]
    [InlineData("status --data ", "The value after '--data' is empty")]
    [InlineData("status --data x --url y", "give only one")]
    [InlineData("status --url ftp://x", "is not the address of a service")]
    [InlineData("status --timeout soon", "--timeout is 'soon'")]
    [InlineData("remove", "see rxraft remove --help")]
    [InlineData("remove 0", "'0' is not the id of a node")]
    [InlineData("log", "--data")]
    [InlineData("log --data x --from 5 --to 4", "--from is above --to")]
    [InlineData("verify missing.backup", "There is no file 'missing.backup'")]
    [InlineData("backup missing/file", "in an existing directory")]
    [InlineData("recover --data x --survivor 2", "id=term:index")]
    [InlineData("replay x --until never", "--until must be")]
    [InlineData("certs --cluster a --node-ids 1 --out=~/tls", "--out is '~/tls', whose ~ no shell has replaced")]
    [InlineData("restore a.backup --node 1 --data \"/data\"", "--data is '\"/data\"', whose quotes would be part of the name")]
    [InlineData("backup ${BACKUPS}/shop --keep 3 --data x", "The file is '${BACKUPS}/shop', whose variable no shell has replaced")]
    public async Task Wrong_arguments_are_named(string line, string message) => (await Run(line.Split(' '))).Fails(ExitCode.Usage, message);

    [Fact]
    public async Task Path_that_exists_is_taken_literally()
    {
        var folder = Directory.CreateDirectory(replicas.GetPath(S3) + "'").FullName;

        (await Run("certs", "--cluster", "a", "--node-ids", "1", "--out", folder)).Succeeds();

        Assert.True(File.Exists(Path.Combine(folder, "node-1.pem")));
    }

    [Theory]
    [InlineData("--help\r"), InlineData("--help \r")]
    public async Task Line_of_a_script_may_end_as_on_Windows(string line) => (await Run(line.Split(' '))).Succeeds("Exit codes");

    [Theory]
    [InlineData("\"a,b\"\r", "a,b"), InlineData(" 'tls/ca.pem' ", "tls/ca.pem"), InlineData("\"\"", null)]
    public void Variable_is_read_without_what_an_env_file_leaves_around_it(string text, string? expected)
    {
        const string Name = "RXRAFT_TYPED_TEST";
        Environment.SetEnvironmentVariable(Name, text);

        Assert.Equal(expected, TypedArguments.GetVariable(Name));
    }

    [Fact]
    public async Task Help_lists_the_exit_codes() => (await Run()).Succeeds("6 outcome unknown");

    [Fact]
    public async Task Failures_of_the_cluster_keep_their_message()
    {
        (await replicas.RunAt(S1, "remove", "9")).Fails(ExitCode.Refused, "S9 is not a member");
        (await replicas.RunAt(S1, "add", "2", "no-port")).Fails(ExitCode.Usage, "'no-port'");
        (await Run("snapshot", "--url", replicas.GetUrl(S1))).Fails(ExitCode.NotAllowed, "RXRAFT_TOKEN");
        (await Run("status", "--data", replicas.GetPath(S1))).Fails(ExitCode.Refused, "in use");
    }

    [Fact]
    public async Task Token_is_not_sent_to_another_machine_without_encryption() =>
        (await replicas.RunAt(S1, "status", "--url", "http://other.invalid")).Fails(ExitCode.Usage, "unencrypted to other.invalid");

    [Fact]
    public async Task Dead_nodes_and_other_services_are_skipped() =>
        (await replicas.RunAt(S1, "admit", "0", "--url", $"{replicas.GetUrl(S2)},{replicas.GetUrl(S1)}/flags")).Succeeds("applies again");

    [Fact]
    public async Task Change_that_may_have_arrived_is_not_sent_to_the_next_node()
    {
        var status = (await replicas.RunAt(S1, "status", "--json")).Output;
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls(replicas.GetUrl(S3));
        await using var crashing = builder.Build();
        crashing.Run(async context =>
        {
            if (context.Request.Method == "GET") await context.Response.WriteAsync(status); else context.Abort();
        });
        await crashing.StartAsync();

        (await replicas.RunAt(S1, "admit", "0", "--url", replicas.GetUrl(S3))).Fails(ExitCode.Unknown, "the outcome is unknown");
    }

    [Fact]
    [Trait(Category.Name, Category.Integration)]
    public async Task Bootstrap_starts_a_cluster_without_a_missing_node()
    {
        await using var two = new Replicas();
        await two.Start(S1);
        await two.Start(S2);

        (await two.RunAt(S1, "bootstrap")).Succeeds("Created the empty cluster flags");

        await two.SetFlag(S2, "a");
    }

    [Fact]
    public async Task Node_halts_when_its_files_are_deleted_and_the_status_says_so()
    {
        await using var one = new Replicas(count: 1);
        await one.StartAll("StopHostOnFailure=false");

        File.Delete(Path.Combine(one.GetPath(S1), "identity"));

        await Assert.ThrowsAsync<Storage.StorageFailureException>(() => one.GetNode(S1).Completion.WaitAsync(MaxWait));
        Assert.Contains("S1 has stopped", (await one.RunAt(S1, "status")).Output, StringComparison.Ordinal);
    }
}
