namespace RxRaft.Browser;

public sealed class LessonTests(PublishedSite site) : PageTest(site)
{
    [Fact]
    public async Task Every_lesson_has_the_steps_that_it_has_on_the_desktop()
    {
        await OpenAsync("lessons");

        foreach (var lesson in Lesson.All)
        {
            var tour = await lesson.StartAsync(_ => Task.CompletedTask);
            await Page.Locator($".lessons a[href='#lessons/{lesson.Id}']").ClickAsync();
            foreach (var (index, step) in tour.Steps.Index())
            {
                await Expect(Page.Locator(".tour-text")).ToContainTextAsync(step.Text);
                Assert.Equal(step.LastIndex, await GetMomentAsync());
                await Button(index + 1 < tour.Steps.Count ? "Next" : "Finish").ClickAsync();
            }
        }
    }

    [Fact]
    public async Task Lesson_branches_off_into_the_playground()
    {
        await OpenAsync($"lessons/{Lesson.All[0].Id}");
        await Button("Next").ClickAsync();
        var moment = await GetMomentAsync();

        await Button("Branch off").ClickAsync();

        await Expect(Button("Propose")).ToBeEnabledAsync();
        Assert.Equal(moment, await GetMomentAsync());
    }

    [Fact]
    public async Task Lesson_that_was_opened_directly_leads_to_the_playground_without_an_error()
    {
        await OpenAsync("lessons/figure-8-commitment");

        await Page.GetByRole(AriaRole.Link, new() { Name = "Playground" }).ClickAsync();

        await Expect(Button("Propose")).ToBeEnabledAsync();
    }

    [Fact]
    public async Task Figure_8_explains_its_colours_and_has_faint_cut_links()
    {
        await OpenAsync("lessons/figure-8-commitment");

        await Expect(Page.Locator(".cluster .raft-legend")).ToContainTextAsync("the colour of a node or an entry is its term");
        await Expect(Page.Locator("g.raft-cut-link").First).ToHaveCSSAsync("stroke-opacity", "0.28");
    }

    [Fact]
    public async Task Lessons_are_accessible()
    {
        await OpenAsync("lessons");
        await AssertAccessibleAsync("lessons");

        await Page.GetByRole(AriaRole.Link, new() { Name = "Figure 8" }).ClickAsync();
        await Button("Next").ClickAsync();
        await Button("Next").ClickAsync();
        await AssertAccessibleAsync("lesson");
    }
}
