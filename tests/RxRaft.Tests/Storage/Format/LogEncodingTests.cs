namespace RxRaft.Tests;

/// <summary>Records are read as they were written.</summary>
public sealed class LogEncodingTests
{
    [Fact]
    public void Commands_keep_their_times_and_keys()
    {
        var plain = new Payload.Command(new(new(1), 2), 1, "a"u8.ToArray());
        var timed = plain with { TimeSincePrevious = TimeSpan.FromDays(400) };
        var keyed = timed with { Key = new(UInt128.MaxValue / 7, TimeSpan.FromMinutes(5), MaxKeys: 3) };
        keyed = keyed with { Key = keyed.Key!.Value with { KnownTime = TimeSpan.FromDays(900), CallAge = TimeSpan.FromTicks(7) } };
        var entries = toSeq(Seq(plain, timed, keyed).Map((i, command) => new LogEntry(new(new(1), new((ulong)i + 1)), command))).Strict();
        var buffer = new ByteWriter();

        buffer.WriteChange(new(new(1), None, None, LogPosition.Zero, LogIndex.Zero, entries, entries.Last.Position), None);

        var (read, _) = Assert.IsType<LogRecord.Change>(new StorageByteReader(buffer.Written.ToArray(), "log", 0).ReadRecord());
        Assert.Equal(entries, read.Entries);
    }
}
