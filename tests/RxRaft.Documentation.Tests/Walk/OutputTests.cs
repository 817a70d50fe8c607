using RxRaft.Documentation;

namespace Examples.Walk;

[System.Diagnostics.CodeAnalysis.Experimental("RXRAFT001")]
public sealed class OutputTests
{
    [Fact]
    public void Page_shows_the_output_of_the_election_by_hand() => AssertPageShows(ByHand.Run);

    [Fact]
    public void Page_shows_the_output_of_the_scan() => AssertPageShows(WithScan.Run);

    private static void AssertPageShows(Action<TextWriter> run)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var page = Page.All.Single(page => page.Path == "src/docs/start/raft-as-a-scan.md");

        run(output);

        Assert.True(page.Text.Contains($"```text\n{output}```", StringComparison.Ordinal), $"The page should show:\n{output}");
    }
}
