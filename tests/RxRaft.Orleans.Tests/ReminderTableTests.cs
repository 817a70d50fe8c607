namespace RxRaft.Orleans;

public sealed class ReminderTableTests(SharedSilo silo) : IClassFixture<SharedSilo>
{
    private static readonly GrainId Ada = GrainId.Create("user", "ada");

    private readonly IReminderTable table = LocalCluster.CreateProvider<RaftReminderTable>(silo.Host);

    [Fact]
    public async Task Reminder_is_read_back_and_removed_only_with_its_latest_ETag()
    {
        var entry = CreateEntry(Ada, "wake");
        var (first, second) = (await table.UpsertRow(entry), await table.UpsertRow(entry));

        var read = (await table.ReadRow(Ada, "wake"))!;
        Assert.Equal(
            (Ada, "wake", entry.StartAt, entry.Period, second), (read.GrainId, read.ReminderName, read.StartAt, read.Period, read.ETag));
        Assert.False(await table.RemoveRow(Ada, "wake", first!));
        Assert.False(await table.RemoveRow(Ada, "other", second!));
        Assert.True(await table.RemoveRow(Ada, "wake", second!));
        Assert.False(await table.RemoveRow(Ada, "wake", second!));
        Assert.Null(await table.ReadRow(Ada, "wake"));
        Assert.DoesNotContain(await table.UpsertRow(entry), new[] { first, second });
    }

    [Fact]
    public async Task Concurrent_writes_get_different_ETags()
    {
        var eTags = await Task.WhenAll(Enumerable.Range(0, 25).Select(_ => table.UpsertRow(CreateEntry(Ada, "wake"))));

        Assert.Equal(25, eTags.Distinct().Count());
    }

    [Fact]
    public async Task Grains_with_similar_ids_keep_their_own_reminders()
    {
        GrainId[] grains =
        [
            GrainId.Create("a/b", "c"), GrainId.Create("a", "b/c"), GrainId.Create("a%2Fb", "c"), GrainId.Create("ä", "日本"),
            new(GrainType.Create("a"), new IdSpan([0xFF])), new(GrainType.Create("a"), new IdSpan([0xFE])),
        ];
        await Task.WhenAll(from grain in grains from name in "1 2".Split() select table.UpsertRow(CreateEntry(grain, name)));

        foreach (var grain in grains)
            Assert.Equal(
                [(grain, "1"), (grain, "2")], (await table.ReadRows(grain)).Reminders.Select(row => (row.GrainId, row.ReminderName)));
    }

    [Fact]
    public async Task Range_excludes_its_begin_includes_its_end_and_wraps_around()
    {
        var grains = Enumerable.Range(0, 40).Select(key => GrainId.Create("user", $"{key}")).ToList();
        await Task.WhenAll(grains.Select(grain => table.UpsertRow(CreateEntry(grain, "wake"))));
        var hashes = grains.Select(grain => grain.GetUniformHashCode()).Order().ToList();
        uint[] bounds = [0, hashes[0], hashes[9] - 1, hashes[9], hashes[9] + 1, hashes[^1], uint.MaxValue];

        foreach (var (begin, end) in bounds.SelectMany(begin => bounds.Select(end => (begin, end))))
        {
            var expected = hashes.Where(hash => begin < end ? begin < hash && hash <= end : begin < hash || hash <= end);
            Assert.Equal(expected, (await table.ReadRows(begin, end)).Reminders.Select(row => row.GrainId.GetUniformHashCode()).Order());
        }
    }

    [Fact]
    public async Task Range_that_is_larger_than_a_frame_is_read_completely()
    {
        var names = Enumerable.Range(100, 250).Select(number => $"{number}{new string('x', 20_000)}").ToList();
        foreach (var batch in names.Chunk(25)) await Task.WhenAll(batch.Select(name => table.UpsertRow(CreateEntry(Ada, name))));

        Assert.Equal(names, (await table.ReadRows(0, 0)).Reminders.Select(row => row.ReminderName));
    }

    [Fact]
    public async Task Services_neither_see_nor_clear_the_reminders_of_others()
    {
        var one = LocalCluster.CreateProvider<RaftReminderTable>(silo.Host, "a");
        var other = LocalCluster.CreateProvider<RaftReminderTable>(silo.Host, "ab");
        await Task.WhenAll(one.UpsertRow(CreateEntry(Ada, "one")), other.UpsertRow(CreateEntry(Ada, "other")));

        await one.TestOnlyClearTable();

        Assert.Empty((await one.ReadRows(0, 0)).Reminders);
        Assert.Equal("other", Assert.Single((await other.ReadRows(0, 0)).Reminders).ReminderName);
    }

    private static ReminderEntry CreateEntry(GrainId grain, string name) =>
        new() { GrainId = grain, ReminderName = name, StartAt = DateTime.UtcNow, Period = TimeSpan.FromMinutes(3) };
}
