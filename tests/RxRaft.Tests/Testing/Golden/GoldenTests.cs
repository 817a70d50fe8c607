using System.Collections.Generic;
using System.IO;
using System.Linq;
using RxRaft.Samples.Playground;

namespace RxRaft.Tests;

/// <summary>Runs the scenarios of the dissertation in this directory, and compares their output. README.md describes them.</summary>
/// <remarks>After an intended change, run the tests with <c>RXRAFT_ACCEPT=1</c> and review the diff.</remarks>
public sealed class GoldenTests
{
    /// <summary>For each file, the algorithm without the rule that the file is about.</summary>
    private static readonly Dictionary<string, Func<NodeState, Input, Transition>> DefectsByFile = new()
    {
        ["first-election.txt"] = GoldenDefects.IgnoreVotes,
        ["split-vote.txt"] = GoldenDefects.UseFixedElectionTimeout,
        ["isolated-leader.txt"] = GoldenDefects.NeverStepDownWithoutQuorum,
        ["figure-7-followers.txt"] = Defects.SkipConsistencyCheck,
        ["figure-8-commitment.txt"] = Defects.CommitEntriesOfAnyTerm,
        ["snapshot-to-new-member.txt"] = GoldenDefects.TakeNoSnapshots,
        ["joint-consensus.txt"] = GoldenDefects.IgnoreVoteRequestsOnOldVoters,
        ["leadership-transfer.txt"] = GoldenDefects.RejectVotesInTransfer,
        ["read-index.txt"] = GoldenDefects.ReadWithoutHeartbeats,
    };

    public static TheoryData<string> Files => [.. DefectsByFile.Keys.Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(Files))]
    public void Scenario_has_the_expected_output(string file)
    {
        var actual = GoldenScript.Run(ReadFile(file), Raft.Step);
        SourceTree.UpdateIfAccepted(GetPath(file), actual.Text);

        // Parsed again, because longer output moves the later blocks to other lines.
        foreach (var (expected, block) in ReadFile(file).Blocks.Zip(GoldenFile.Parse(file, actual.Text).Blocks))
            AssertEqual(expected, block);
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void Scenario_has_another_output_without_its_rule(string file)
    {
        var expected = ReadFile(file).Text;
        var actual = expected;
        var exception = Record.Exception(() => actual = GoldenScript.Run(ReadFile(file), DefectsByFile[file]).Text);

        Assert.True(exception is GoldenException || actual != expected, $"{exception}");
    }

    [Fact]
    public void Every_golden_file_is_tested() =>
        Assert.Equal(
            DefectsByFile.Keys.Order(StringComparer.Ordinal),
            Directory.GetFiles(TestFiles.GetDirectory("Golden"), "*.txt").Select(Path.GetFileName).Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("cluster\nrum 5ms\n----\n", "f.txt:2: unknown command 'rum'")]
    [InlineData("run 5ms\n----\n", "f.txt:1: there is no cluster: begin with the command 'cluster'")]
    [InlineData("\n# comment\ncluster node=3\n----\n", "f.txt:3: cluster has no option 'node='")]
    [InlineData("cluster nodes=three\n----\n", "f.txt:1: 'three' is not a whole number")]
    [InlineData("cluster seed=1 seed=2\n----\n", "f.txt:1: the option seed= occurs twice")]
    [InlineData("cluster election-timeout=150\n----\n", "f.txt:1: '150' is not a range of milliseconds such as 150-300")]
    [InlineData("cluster\nstart S1 now\n----\n", "f.txt:2: 'now' is not a node such as S1")]
    [InlineData("cluster\nheal S1\n----\n", "f.txt:2: heal has no argument 'S1'")]
    [InlineData("cluster\nput S1 key\n----\n", "f.txt:2: put needs a value")]
    [InlineData("cluster\nput S1 k v\n----\n", "f.txt:2: S1 is not running")]
    [InlineData("cluster\nisolate S4\n----\n", "f.txt:2: there is no node S4, only S1 S2 S3")]
    [InlineData("cluster\nstart\nresume S1\n----\n", "f.txt:3: S1 is not paused")]
    [InlineData("cluster\ncut S1 S1\n----\n", "f.txt:2: cut needs two different nodes")]
    [InlineData("cluster\nrun 5\n----\n", "f.txt:2: '5' is not a duration such as 300ms or 2s")]
    [InlineData("cluster\nrun until S1 sleeps\n----\n", "f.txt:2: 'run until S1 sleeps' has an unknown condition")]
    [InlineData("cluster\nrun until S1 is leader\n----\n", "f.txt:2: 'run until S1 is leader' did not happen within 10 s")]
    [InlineData("cluster\nshow Votes\n----\n", "f.txt:2: there is no event 'Votes'. Events: AddressRecorded, AlarmCleared, ")]
    [InlineData("cluster\nstorage S1 term=1 log=1,2\n----\n", "f.txt:2: the log has an entry of term 2, but term= is 1")]
    [InlineData("cluster\n", "f.txt:1: ---- is missing after 'cluster'")]
    [InlineData("cluster\n\n----\n", "f.txt:2: ---- is missing after 'cluster'")]
    [InlineData("----\n", "f.txt:1: there is no command before ----")]
    [InlineData("seed=1 cluster\n----\n", "f.txt:1: a command begins with its name, not with 'seed=1'")]
    public void Error_in_a_golden_file_is_reported_with_its_line(string text, string message)
    {
        var exception = Assert.Throws<GoldenException>(() => GoldenScript.Run(GoldenFile.Parse("f.txt", text), Raft.Step));

        Assert.StartsWith(message, exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Accepted_file_keeps_its_comments_and_commands()
    {
        const string Text = "# One.\n\ncluster nodes=1\nstart\n----\nsomething else\n\n# Two.\nroles\n----\n\n# The end.\n";

        var actual = GoldenScript.Run(GoldenFile.Parse("f.txt", Text), Raft.Step).Text;

        Assert.Equal(
            "# One.\n\ncluster nodes=1\nstart\n----\n\n# Two.\nroles\n----\n"
            + "S1  follower in T0, voters S1, committed up to #0\n\n# The end.\n",
            actual);
    }

    private static void AssertEqual(GoldenBlock expected, GoldenBlock actual) => Assert.Equal(Describe(expected), Describe(actual));

    private static string Describe(GoldenBlock block) => $"{block.Location}\n{string.Join('\n', block.Output)}";

    private static GoldenFile ReadFile(string file) => GoldenFile.Parse(file, File.ReadAllText(GetPath(file)));

    private static string GetPath(string file) => Path.Combine(TestFiles.GetDirectory("Golden"), file);
}
