using System.Threading.Tasks;
using static RxRaft.Samples.Playground.Tests.RecordingSupport;

namespace RxRaft.Samples.Playground.Tests;

/// <summary>Files that are not journals, or are damaged.</summary>
public sealed class UnusableFileTests
{
    private static readonly RecordingFile Journal = WriteFiles(directory => SampleRecordings.WriteJournals(directory, 300))[0];

    private static byte[] Bytes => Journal.Content.ToArray();

    [Fact]
    public async Task Empty_file_is_rejected() => Assert.Matches("^f is empty: choose ", await GetErrorAsync([]));

    [Fact]
    public async Task Foreign_file_is_rejected() =>
        Assert.Matches("^f is not a journal of RxRaft: choose ", await GetErrorAsync([.. "<html></html>"u8]));

    [Fact]
    public async Task File_without_a_whole_checkpoint_is_rejected() =>
        Assert.Matches("^f is cut off after byte 8", await GetErrorAsync(Bytes[..100]));

    [Fact]
    public async Task File_with_a_damaged_checkpoint_is_rejected() =>
        Assert.Matches("^f is damaged at byte 8: the checksum", await GetErrorAsync(Flip(100)));

    [Fact]
    public async Task File_of_a_newer_format_is_rejected()
    {
        var bodies = Journal.GetBodies();
        bodies[0][6] = 4;

        Assert.Matches(@"^f needs RxRaft \d.*: it has format 4", await GetErrorAsync(Journal.WithBodies(bodies).Content.ToArray()));
    }

    [Fact]
    public async Task Journals_of_different_clusters_cause_a_warning()
    {
        var (first, second) = (Write(seed: 1), Write(seed: 2));

        Assert.Empty((await OpenAsync(first)).Warnings);
        Assert.Contains("from 2 different clusters", string.Concat((await OpenAsync([.. first, .. second])).Warnings));

        static RecordingFile[] Write(ulong seed) => WriteFiles(directory => SampleRecordings.WriteJournals(directory, 300, seed: seed));
    }

    [Fact]
    public async Task Too_many_bytes_are_rejected()
    {
        var files = Enumerable.Repeat(new RecordingFile("f", new byte[1 << 20]), (RecordingLoader.MaxBytes >> 20) + 1);

        Assert.Matches("more than 256 MiB", (await Assert.ThrowsAsync<RecordingException>(() => OpenAsync(files))).Message);
    }

    [Theory]
    [InlineData("cut off")]
    [InlineData("damaged")]
    public async Task Part_before_a_torn_tail_or_damage_opens_with_a_warning(string problem)
    {
        var (intact, offset) = ((await OpenAsync(Journal)).Timeline, Bytes.Length - 1_001);
        var recording = await OpenAsync(new RecordingFile("f", problem == "damaged" ? Flip(offset) : Bytes[..offset]));

        recording.PrepareAll();
        Assert.Matches($@"^f is {problem} .* The part before is shown\.$", Assert.Single(recording.Warnings));
        var last = recording.Timeline.Count - 1;
        Assert.InRange(last, intact.Count - 50, intact.Count - 3);
        AssertSameState(intact[last].Nodes[0].State, recording.Timeline[last].Nodes[0].State);
    }

    [Fact]
    public async Task Other_files_and_copies_are_skipped_with_a_note()
    {
        var recording = await OpenAsync(Journal, new("S1/lock", []), new("notes.txt", [1]), new("copy", Bytes));

        Assert.Equal(["Skipped notes.txt: not a journal.", "copy was skipped: it is a copy of another file."], recording.Warnings);
        Assert.Equal((await OpenAsync(Journal)).Timeline.Count, recording.Timeline.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait(Category.Name, Category.Slow)]
    public async Task Random_records_with_valid_checksums_are_shown_or_rejected(bool isCluster)
    {
        var (file, random) = (isCluster ? new("example", ExampleRecordingTests.RecordExample()) : Journal, new SeededRandom(1));
        var (original, shown) = (file.GetBodies()[..50], 0);
        for (var round = 0; round < 100; round++)
        {
            var bodies = original.ConvertAll(body => body.ToArray());
            foreach (var body in Enumerable.Range(0, 4).Select(_ => bodies[random.NextInt(bodies.Count)]))
                body[random.NextInt(body.Length)] = (byte)random.NextInt(256);

            var exception = await Record.ExceptionAsync(async () =>
            {
                var recording = await OpenAsync(file.WithBodies(bodies));
                for (var index = recording.Timeline.Count - 1; index >= 0; index -= 3)
                    Assert.Equal(index, recording.Timeline[index].Event.Index);
                recording.PrepareAll();
                shown++;
            });
            Assert.True(exception is null or RecordingException, $"round {round}: {exception}");
        }

        Assert.InRange(shown, 50, 100);
    }

    private static byte[] Flip(int offset)
    {
        var bytes = Bytes;
        bytes[offset] ^= 1;
        return bytes;
    }

    private static async Task<string> GetErrorAsync(byte[] content) =>
        (await Assert.ThrowsAsync<RecordingException>(() => OpenAsync(new RecordingFile("f", content)))).Message;
}
