using System.Collections.Concurrent;
using System.IO;

namespace RxRaft.Browser;

public sealed class RecordingTests(PublishedSite site) : PageTest(site)
{
    [Fact]
    public async Task Journals_open_without_a_request_and_are_searched_by_reason()
    {
        var folder = Site.CreateFolder();
        SampleRecordings.WriteJournals(folder, steps: 3_000);
        await OpenAsync("recordings");
        var requests = new ConcurrentQueue<string>();
        Page.Request += (_, request) => requests.Enqueue(request.Url);

        await Page.GetByLabel("Choose a folder").SetInputFilesAsync(folder);
        await Page.GetByRole(AriaRole.Searchbox).FillAsync("election won");
        await Expect(Page.Locator(".scroller .hint")).ToContainTextAsync("2 matches");
        await Page.Locator(".raft-events button").Last.ClickAsync();

        await Expect(Headline).ToContainTextAsync("leads in term 2");
        await Expect(Page.Locator(".raft-node")).ToHaveCountAsync(3);
        await Expect(Page.Locator(".alert-warning")).ToHaveCountAsync(0);
        Assert.Empty(requests);
    }

    [Fact]
    public async Task Differences_between_two_states_are_listed()
    {
        await OpenExampleAsync();
        await Page.GetByRole(AriaRole.Searchbox).FillAsync("election won");
        await Page.Locator(".raft-events button").First.ClickAsync();
        await Button("Differences").ClickAsync();
        await Button("Pin this state").ClickAsync();

        await Slider.PressAsync("End");

        await Expect(Page.Locator(".fields")).ToContainTextAsync("CurrentTerm");
        await AssertAccessibleAsync("differences");
        await Button("State").ClickAsync();
        await Expect(Page.Locator(".fields")).ToContainTextAsync("ElectionDeadline");
        await AssertAccessibleAsync("state");
    }

    [Fact]
    public async Task Dropped_failure_of_the_swarm_opens_at_the_failure()
    {
        var content = await File.ReadAllBytesAsync(SampleRecordings.WriteSwarmFailure(Site.CreateFolder()));
        await OpenAsync();

        await Page.EvaluateAsync("""
            base64 => {
                const dataTransfer = new DataTransfer();
                dataTransfer.items.add(new File([Uint8Array.from(atob(base64), c => c.charCodeAt(0))], 'failure'));
                document.body.dispatchEvent(new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true }));
            }
            """, Convert.ToBase64String(content));

        await Expect(Page.Locator("#recording-title")).ToHaveTextAsync($"Swarm, seed {SampleRecordings.FailingSeed}");
        await Expect(Page.Locator(".current-event")).ToContainTextAsync("Failed. Determinism");
        await AssertAccessibleAsync("swarm-failure");
    }

    [Fact]
    public async Task Damaged_journal_opens_up_to_the_damage_with_a_warning()
    {
        var file = SampleRecordings.WriteJournals(Site.CreateFolder(), steps: 3_000)[0];
        var content = await File.ReadAllBytesAsync(file);
        content[content.Length / 2] ^= 1;

        await ChooseFileAsync(Path.GetFileName(file), content);

        await Expect(Page.Locator(".alert-warning")).ToContainTextAsync("damaged");
        await Slider.PressAsync("End");
        Assert.InRange(await GetMomentAsync(), 100, 1_000);
    }

    [Fact]
    public async Task File_that_is_no_recording_is_named()
    {
        await ChooseFileAsync("notes.txt", "These are only some notes."u8.ToArray());

        await Expect(ErrorNotice).ToContainTextAsync("notes.txt");
        await AssertAccessibleAsync("recordings");
    }

    private async Task OpenExampleAsync()
    {
        await OpenAsync("recordings");
        await Button("Open an example").ClickAsync();
    }

    private async Task ChooseFileAsync(string name, byte[] content)
    {
        await OpenAsync("recordings");
        var file = new FilePayload { Name = name, MimeType = "application/octet-stream", Buffer = content };
        await Page.GetByLabel("Choose files").SetInputFilesAsync(file);
    }
}
