using Google.Protobuf;
using RxRaft.Testing;
using static RxRaft.Orleans.OrleansCommand;

namespace RxRaft.Orleans;

/// <summary>Logs of earlier releases must give the same rows and ETags. So a changed rule or stored type needs a level.</summary>
public sealed class RecordingTests
{
    public static TheoryData<string> Releases => [.. StoredReleases.RecordedVersions];

    [Theory]
    [MemberData(nameof(Releases))]
    public void Tables_follow_the_rules_of_the_release(string version)
    {
        var workload = new Workload<OrleansState>(new OrleansStateMachine(), Generate)
        {
            CheckDeterminism = StoredReleases.IsRecording,
        };

        var result = StoredReleases.UseRecordings(version, folder => UpgradeTest.Run(workload, folder, commandCount: 250));

        Assert.Empty(result.UntestedCommands);
    }

    private static OrleansCommand Generate(SeededRandom random, int number, OrleansState state)
    {
        var table = state.GetTable(random.NextBool(0.8) ? "blue" : "green");
        var key = new RowKey(random.NextBool(0.8) ? "shop" : "bank", (uint)random.NextInt(2), random.NextBool(0.5) ? "é" : "B", "cart");
        var row = CreateRow(random, number);
        var reminderETag = (state.Reminders.Find(key).Case as ReminderRow)?.ETag;
        var grainETag = (state.Grains.Find(key).Case as GrainRow)?.ETag;
        var data = random.NextBool(0.2) ? null : ByteString.CopyFrom(0, 255, (byte)number);
        return random.NextInt(40) switch
        {
            < 14 => CreateWrite(random, table, row),
            < 19 => new ReportAlive(table.ClusterId, row.Address, Time: random.NextInt(2 * number)),
            < 22 => new RemoveDeadSilos(table.ClusterId, Before: (table.Find(row.Address) ?? row).GetLastUpdate() + random.NextInt(2)),
            < 23 => new RemoveAllSilos(table.ClusterId),
            < 28 => new WriteReminder(key, StartAt: number, TimeSpan.FromSeconds(number)),
            < 31 => new RemoveReminder(key, SometimesOutdate(random, reminderETag) ?? ""),
            < 32 => new RemoveAllReminders(key.ServiceId),
            _ => new WriteGrain(key, data, SometimesOutdate(random, grainETag)),
        };
    }

    private static WriteSilo CreateWrite(SeededRandom random, SiloTable table, SiloRow row)
    {
        var rowETag = SometimesOutdate(random, table.Find(row.Address)?.ETag);
        var version = random.NextBool(0.8) ? table.Version + 1 : table.Version - random.NextInt(2);
        return new(table.ClusterId, row, rowETag, version, SometimesOutdate(random, table.ETag) ?? "");
    }

    private static SiloRow CreateRow(SeededRandom random, int number)
    {
        SiloStatus[] statuses = [SiloStatus.Joining, SiloStatus.Active, SiloStatus.ShuttingDown, SiloStatus.Dead, SiloStatus.Dead];
        Suspicion[] votes = random.NextBool(0.3) ? [new("192.0.2.9:11111@1", Time: 2 * number)] : [];
        return new(
            $"192.0.2.{random.NextInt(4)}:11111@1", statuses[random.NextInt(statuses.Length)], new(votes), ProxyPort: 30_000, "host",
            $"silo {number}", RoleName: null, UpdateZone: 1, FaultZone: 2, StartTime: 5, IAmAliveTime: random.NextInt(number), ETag: "")
        {
            Node = random.NextBool(0.5) ? (ulong)random.NextInt(3) : null,
        };
    }

    private static string? SometimesOutdate(SeededRandom random, string? eTag) => random.NextBool(0.15) ? "1" : eTag;
}
