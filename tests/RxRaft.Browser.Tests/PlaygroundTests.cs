using System.Text.RegularExpressions;

namespace RxRaft.Browser;

public sealed class PlaygroundTests(PublishedSite site) : PageTest(site)
{
    [Fact]
    public async Task Crashed_leader_is_replaced_and_follows_after_its_restart()
    {
        await OpenAsync();
        await Expect(Page.Locator(".raft-node")).ToHaveCountAsync(5);

        var crashed = await CrashLeaderAsync();
        await PlayUntilAsync(Leader);
        await Button("Restart").ClickAsync();

        await Expect(Node(crashed)).ToHaveAttributeAsync("data-role", "follower");
    }

    [Fact]
    public async Task Command_is_committed_in_all_logs()
    {
        await OpenAsync();

        await Button("Propose").ClickAsync();

        await PlayUntilAsync(Page.Locator(".raft-logs [data-status=committed][title*='x']").Nth(4));
        await Expect(Page.Locator(".result")).ToHaveTextAsync("Result of put x 1: done");
    }

    [Fact]
    public async Task Link_is_cut_in_one_direction()
    {
        await OpenAsync();
        await Node("S1").ClickAsync();

        await Page.GetByLabel("Link from S1 to S2", new() { Exact = true }).ClickAsync();

        await Expect(Page.Locator("g.raft-cut-link")).ToHaveAttributeAsync("aria-label", "The link from S1 to S2 is cut");
    }

    [Fact]
    public async Task Paused_leader_is_replaced_and_steps_down_when_it_resumes()
    {
        await OpenAsync();
        var paused = await GetLeaderAsync();

        await Button("Pause node").ClickAsync();
        await Expect(Node(paused)).ToHaveAttributeAsync("data-role", "paused");
        await PlayUntilAsync(Leader);
        await Button("Resume").ClickAsync();

        await PlayUntilAsync(Node(paused).And(Page.Locator("[data-role=follower]")));
    }

    [Fact]
    public async Task Added_node_becomes_a_voter_and_can_be_made_the_leader()
    {
        await OpenAsync();
        await Button("Propose").ClickAsync();
        await PlayUntilAsync(Page.Locator(".raft-logs [data-status=committed][title*='x']").First);

        await Button("Add a node").ClickAsync();
        await PlayUntilAsync(Page.Locator(".raft-logs [data-node=S6] [data-status=committed][title$='voters S1 S2 S3 S4 S5 S6']").First);
        await Node("S6").ClickAsync();
        await Button("Make leader").ClickAsync();

        await PlayUntilAsync(Node("S6").And(Leader));
    }

    [Fact]
    public async Task Slider_returns_to_the_time_before_a_crash()
    {
        await OpenAsync();
        var (moment, picture) = (await GetMomentAsync(), await DescribeClusterAsync());
        await CrashLeaderAsync();
        await PlayUntilAsync(Leader);
        Assert.NotEqual(picture, await DescribeClusterAsync());

        await GoToMomentAsync(moment);

        Assert.Equal(picture, await DescribeClusterAsync());
        await Expect(Page.Locator(".last-step")).ToContainTextAsync(new Regex("won|leader", RegexOptions.IgnoreCase));
    }

    [Fact]
    public async Task Action_in_the_past_begins_a_branch_and_keeps_the_first_run()
    {
        await OpenAsync();
        var moment = await GetMomentAsync();
        var crashed = await CrashLeaderAsync();
        await PlayUntilAsync(Leader);
        await GoToMomentAsync(moment);

        await Button("Propose").ClickAsync();
        await PlayUntilAsync(Page.Locator(".raft-logs [data-status=committed][title*='x']").Nth(4));
        Assert.Equal(crashed, await GetLeaderAsync());

        await Page.GetByLabel("Runs and branches").SelectOptionAsync(new SelectOptionValue { Index = 0 });
        await Slider.PressAsync("End");
        await Expect(Node(crashed)).ToHaveAttributeAsync("data-role", "down");
    }

    [Fact]
    public async Task Link_reproduces_the_run()
    {
        await OpenAsync();
        await Button("New seed").ClickAsync();
        await Button("Propose").ClickAsync();
        await CrashLeaderAsync();
        await PlayUntilAsync(Leader);
        await Button("Copy link").ClickAsync();
        await Expect(Page.Locator(".notices")).ToContainTextAsync("It opens this run");
        var (link, moment, picture) = (new Uri(Page.Url).Fragment[1..], await GetMomentAsync(), await DescribeClusterAsync());

        await OpenAsync(link);

        Assert.Equal((link, moment, picture), (link, await GetMomentAsync(), await DescribeClusterAsync()));
    }

    [Fact]
    public async Task Broken_link_is_explained_and_a_new_run_starts()
    {
        await OpenAsync("this-is-no-run");

        await Expect(ErrorNotice).ToContainTextAsync("link");
        await Expect(Leader).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task Keyboard_selects_nodes_steps_and_plays()
    {
        await OpenAsync();
        var moment = await GetMomentAsync();

        await Node("S3").PressAsync("Enter");
        await Expect(Page.Locator("#node-title")).ToHaveTextAsync("Inside S3");
        await Page.Keyboard.PressAsync("ArrowRight");
        Assert.Equal(moment + 1, await GetMomentAsync());
        await Page.Keyboard.PressAsync("ArrowLeft");
        Assert.Equal(moment, await GetMomentAsync());
        await Page.Locator("main").PressAsync("Space");
        await Expect(Button("Pause")).ToBeVisibleAsync();
    }

    [Fact]
    public async Task Focus_stays_nearby_when_its_button_is_disabled_or_removed()
    {
        await OpenAsync();

        await Button("Add a node").PressAsync("Enter");
        await Button("Add a node").PressAsync("Enter");
        await Expect(Page.Locator(".actions")).ToBeFocusedAsync();

        await Button("Branch off").PressAsync("Enter");
        await Button("Close the message").PressAsync("Enter");
        await Expect(Page.Locator("main")).ToBeFocusedAsync();
    }

    [Fact]
    public async Task Link_with_escaped_punctuation_opens()
    {
        await OpenAsync("seed=1&do=100%3Acrash_S1%2C200%3Aheal&end=300");

        await Expect(Node("S1")).ToHaveAttributeAsync("data-role", "down");
    }

    [Fact]
    public async Task Refused_proposal_keeps_its_value()
    {
        await OpenAsync("seed=1&do=0:crash_S1&end=1");

        await Button("Propose").ClickAsync();

        await Expect(ErrorNotice).ToContainTextAsync("S1 is not running");
        await Expect(Page.GetByLabel("Value")).ToHaveValueAsync("1");
    }

    [Fact]
    public async Task Playground_is_accessible()
    {
        await OpenAsync();
        await Button("Propose").ClickAsync();
        await PlayUntilAsync(Page.Locator(".raft-logs [data-status=committed][title*='x']").First);
        await CrashLeaderAsync();
        await PlayUntilAsync(Leader);
        await Page.GetByLabel("Link from").First.ClickAsync();

        await AssertAccessibleAsync("playground");
    }

    private async Task<string> GetLeaderAsync() => (await Leader.GetAttributeAsync("data-node"))!;

    private async Task<string> CrashLeaderAsync()
    {
        var leader = await GetLeaderAsync();
        await Node(leader).ClickAsync();
        await Button("Crash").ClickAsync();
        await Expect(Headline).ToHaveTextAsync("No leader");
        return leader;
    }

    private async Task PlayUntilAsync(ILocator element)
    {
        await Page.GetByLabel("Speed").SelectOptionAsync("5");
        await Button("Play").ClickAsync();
        await Expect(element).ToBeVisibleAsync();
        await Button("Pause").ClickAsync();
    }

    /// <summary>Returns what a screen reader says about the nodes and their logs, whichever node is selected.</summary>
    private async Task<string> DescribeClusterAsync() =>
        (await Page.Locator(".raft-diagram").AriaSnapshotAsync()).Replace(" [pressed]", "", StringComparison.Ordinal)
        + await Page.Locator(".raft-logs").AriaSnapshotAsync();
}
