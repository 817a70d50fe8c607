using System.Globalization;
using System.Linq;
using Microsoft.Reactive.Testing;
using RxRaft.Recording;
using RxRaft.Testing;

namespace RxRaft.Tool;

public sealed class ReplayCommandTests : IDisposable
{
    private readonly string root = Directory.CreateTempSubdirectory("replay-").FullName;
    private readonly string journalDirectory;

    /// <summary>Records a journal of S3, which is elected after 165 ms and commits a command.</summary>
    public ReplayCommandTests()
    {
        journalDirectory = Path.Combine(root, "3");
        using var journal = Journal.Open(journalDirectory);
        using var cluster = new SimulatedCluster(
            SimulatedClusterOptions.Create(3, seed: 1).WithStateMachine(ListStateMachine.Instance) with
            {
                JournalFor = node => node.Value == 3 ? journal : null,
            },
            new TestScheduler());
        cluster.Start();
        cluster.RunFor(TimeSpan.FromMilliseconds(200));
        _ = cluster.GetPlainNode<Arr<string>, string, int>(new NodeId(3)).ProposeAsync("a");
        cluster.RunFor(TimeSpan.FromMilliseconds(200));
    }

    private string JournalFile => Path.Combine(journalDirectory, "journal-0000000000000001");

    [Fact]
    public async Task Replay_prints_each_step_with_its_number_and_time()
    {
        var run = await ToolRun.Run("replay", journalDirectory);

        Assert.Equal((ExitCode.Success, ""), (run.Code, run.Errors));
        Assert.StartsWith(
            "       0      0.000 ms  S3  S3 started in T0, voted for none, last log entry T0#0, recorded by RxRaft ",
            run.Lines[0], StringComparison.Ordinal);
        Assert.Contains("S3  Election won by S3 in T1: votes from S3 S1", run.Output, StringComparison.Ordinal);
        Assert.Contains("S3 -> S1  AppendEntries T1 R2, after T0#0, 1 entry, commit index #0", run.Output, StringComparison.Ordinal);
        Assert.Contains("S1 -> S3  RequestVote reply T1, granted", run.Output, StringComparison.Ordinal);
        Assert.EndsWith("S3  stopped in the recorded state", run.Lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replay_of_a_file_equals_replay_of_its_directory() =>
        Assert.Equal(await ToolRun.Run("replay", journalDirectory), await ToolRun.Run("replay", JournalFile));

    [Fact]
    public async Task Replay_stops_after_a_step_or_a_time()
    {
        var untilStep = await ToolRun.Run("replay", journalDirectory, "--until", "2");
        var untilTime = await ToolRun.Run("replay", journalDirectory, "--until", "0.17s");

        Assert.Equal((ExitCode.Success, ExitCode.Success), (untilStep.Code, untilTime.Code));
        Assert.StartsWith("       2", untilStep.Lines[^1], StringComparison.Ordinal);
        Assert.DoesNotContain("Committed", untilTime.Output, StringComparison.Ordinal);
        Assert.Contains("Election started by S3 for T1", untilTime.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replay_stops_at_the_first_step_with_a_reason_and_prints_the_state()
    {
        var found = await ToolRun.Run("replay", journalDirectory, "--break-on", "electionwon");
        var notFound = await ToolRun.Run("replay", journalDirectory, "--break-on", "SteppedDown");

        Assert.Equal(ExitCode.Success, found.Code);
        Assert.Contains("Role: Leader", found.Lines);
        Assert.Contains("CurrentTerm: T1", found.Lines);
        Assert.Contains("Options.HeartbeatInterval: 50.0 ms", found.Lines);
        Assert.Contains("Identity.AlarmEnd: never", found.Lines);
        Assert.Equal(ExitCode.Refused, notFound.Code);
        Assert.Equal("No step has the reason SteppedDown.", notFound.Lines[^1]);
    }

    [Fact]
    public async Task Diff_prints_the_fields_that_differ_between_two_states()
    {
        var preVote = (await ToolRun.Run("replay", journalDirectory)).Lines.First(line => line.Contains("Pre-vote started"));
        var number = int.Parse(preVote.AsSpan(0, 8), CultureInfo.InvariantCulture);
        var run = await ToolRun.Run("replay", journalDirectory, "--diff", $"{number - 1}", $"{number}");

        Assert.Equal((ExitCode.Success, ""), (run.Code, run.Errors));
        Assert.Contains("Role: Follower -> PreCandidate", run.Lines);
        Assert.Contains("Round: R0 -> R1", run.Lines);
        Assert.DoesNotContain(run.Lines, line => line.StartsWith("CommitIndex", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Damaged_journal_is_reported_with_file_and_offset()
    {
        var bytes = File.ReadAllBytes(JournalFile);
        bytes[^30] ^= 1;
        File.WriteAllBytes(JournalFile, bytes);

        var run = await ToolRun.Run("replay", JournalFile);

        Assert.Equal(ExitCode.Damaged, run.Code);
        Assert.StartsWith($"rxraft: {JournalFile} is damaged at byte ", run.Errors, StringComparison.Ordinal);
        Assert.Contains("Election won", run.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("replay", "Required argument 'journal' missing for command: 'replay'")]
    [InlineData("replay --until 3", "Required argument 'journal' missing for command: 'replay'")]
    [InlineData("replay nowhere", "There is no file or directory 'nowhere'")]
    [InlineData("replay J --until soon", "--until must", "'soon'")]
    [InlineData("replay J --until -1", "--until must", "'-1'")]
    [InlineData("replay J --break-on Luck", "--break-on must be one of Started, ", "'Luck'")]
    [InlineData("replay J --diff 1", "--diff must be the numbers of two steps", "'1'")]
    [InlineData("replay J --diff 1 x", "--diff must be the numbers of two steps", "'1 x'")]
    [InlineData("replay J --diff 1 99999", "--diff: the journal has no state after step 99999; it has those after 0 to ")]
    [InlineData("replay J --diff 1 2 --break-on ElectionWon", "--break-on and --diff exclude each other")]
    [InlineData("replay J K", "'K' is unknown here")]
    public async Task Invalid_arguments_are_named_in_one_line_on_standard_error(string args, params string[] expectedTexts)
    {
        var run = await ToolRun.Run([.. args.Split(' ').Select(arg => arg == "J" ? journalDirectory : arg)]);

        Assert.Equal(1, run.Errors.AsSpan().Count('\n'));
        foreach (var text in expectedTexts) run.Fails(ExitCode.Usage, text);
    }

    [Fact]
    public async Task Directory_without_a_journal_is_an_invalid_argument() => (await ToolRun.Run("replay", root))
        .Fails(ExitCode.Usage, $"There is no journal in '{root}': no file has a name like journal-0000000000000001");

    public void Dispose() => Directory.Delete(root, recursive: true);
}
