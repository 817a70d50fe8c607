using System.Linq;

namespace RxRaft.Tests;

/// <summary>Entries behave like a plain list, however their commands are packed into runs.</summary>
public sealed class LogEntriesTests
{
    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(5)]
    [InlineData(3, 1, 4, 2)]
    [InlineData(1, 4, 1, 1, 2)]
    public void Every_slice_has_the_entries_and_the_size_of_the_plain_list(params int[] runLengths)
    {
        var plain = Enumerable.Range(1, runLengths.Sum()).Select(CreateEntry).ToArray();
        var runs = runLengths.Select((length, run) => CreateRun(1 + runLengths.Take(run).Sum(), length));
        var packed = new LogEntries(toSeq(runs).Strict(), plain.Length);

        for (var start = 0; start < plain.Length; start++)
            for (var end = start; end <= plain.Length; end++)
            {
                var slice = packed.Slice(start, end - start);

                Assert.Equal(plain[start..end], slice.ToArray());
                Assert.True(LogEntries.Create(plain.AsSpan(start..end)) == slice);
                Assert.Equal(plain[start..end].Sum(entry => entry.Size), slice.Size);
            }
    }

    [Fact]
    public void Lists_differ_if_their_lengths_or_any_entries_do()
    {
        LogEntries entries = [CreateEntry(1), CreateEntry(2)];

        Assert.True(entries != LogEntries.Create([CreateEntry(1)]));
        Assert.True(entries != LogEntries.Create([CreateEntry(1), CreateEntry(3)]));
    }

    [Fact]
    public void Size_of_an_entry_includes_its_time_and_its_key()
    {
        var plain = TextStateMachine.CreateCommand(SessionId.None, 1, "a");
        var timed = plain with { TimeSincePrevious = Ms(1) };
        var keyed = timed with { Key = new(Hash: 7, Ms(1), MaxKeys: 1) };

        Assert.Equal((33, 43, 81), (LogEntry.SizeOf(plain), LogEntry.SizeOf(timed), LogEntry.SizeOf(keyed)));
    }

    /// <summary>The number is the index, the sequence number and the only byte of the command.</summary>
    private static LogEntry CreateEntry(int number) =>
        new(At(1, (ulong)number), new Payload.Command(Samples.Request((ulong)number), 1, new[] { (byte)number }));

    private static EntryRun CreateRun(int first, int length)
    {
        byte[] others = [.. Enumerable.Range(first + 1, length - 1).Select(number => (byte)number)];
        return new(CreateEntry(first), length == 1 ? null : new(others, Enumerable.Range(0, length).ToArray(), keys: default));
    }
}
