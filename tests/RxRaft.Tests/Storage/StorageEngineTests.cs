using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Reactive;
using RxRaft.Verification;
using static RxRaft.Tests.StorageTestData;

namespace RxRaft.Tests;

/// <summary>After any failed call the engine acknowledges nothing more, and keeps everything that it has acknowledged.</summary>
public class StorageEngineTests
{
    private readonly SimulatedFileSystem files = new();

    [Theory]
    [InlineData(21, false)]
    [InlineData(22, false)]
    [InlineData(23, false)]
    [InlineData(21, true)]
    public void Failed_call_ends_acknowledgements_but_loses_no_acknowledged_change(int seed, bool isWindows)
    {
        var scenario  = StorageScenario.Generate(seed, operations: 20);
        var callCount = CountCalls(scenario, isWindows);
        for (var call = 1; call <= callCount; call++)
            AssertSurvivesFailure(scenario, isWindows, call, $"seed {seed}, call {call} of {callCount}", new Random(seed + call));
    }

    [Fact]
    public void Failed_fsync_is_not_retried_and_its_error_is_reported()
    {
        var driver    = new StorageEngineDriver(files);
        var syncCount = 0;
        files.BeforeChange = call =>
        {
            if (call.StartsWith("sync log", StringComparison.Ordinal) && syncCount++ == 0) throw new IOException("No space left on device");
        };

        driver.Execute(Vote(1));
        driver.Execute(Vote(2));

        Assert.Equal((0, 1), (driver.AcknowledgedCount, syncCount));
        Assert.Equal("The storage in /disk has failed and accepts no more work: No space left on device", driver.Failure?.Message);
        Assert.IsType<StorageFailureException>(driver.Failure);
    }

    [Fact]
    public void Steady_changes_share_an_fsync_up_to_MaxBatchBytes_and_fill_files_of_SegmentBytes()
    {
        var driver = new StorageEngineDriver(files, new() { SegmentBytes = 16_384, MaxBatchBytes = 3_500 });
        var command = new Payload.Command(new(SessionId.None, 1), 0, new byte[1_000]);
        var changes = Enumerable.Range(1, 100)
            .Select(index => Entries((ulong)index, 1) with { Entries = Seq1(new LogEntry(PositionOf((ulong)index), command)) });
        var usedBytesAtSync = new List<int>();
        files.BeforeChange = call =>
        {
            if (call.StartsWith("sync log", StringComparison.Ordinal))
                usedBytesAtSync.Add(GetSegments().Sum(segment => segment.AsSpan(SegmentHeader.SectorSize).TrimEnd((byte)0).Length));
        };

        foreach (var waiting in changes.Chunk(10)) driver.Execute(new StorageOperation.PersistBatch(toSeq(waiting)));

        Assert.Equal(100, driver.AcknowledgedCount);
        Assert.InRange(usedBytesAtSync.Zip(usedBytesAtSync.Prepend(0), (after, before) => after - before).Max(), 3_000, 3_500);
        Assert.All(GetSegments(), segment => Assert.Equal(16_384, segment.Length));
        Assert.InRange(GetSegments().Count, 7, 10);

        Seq<byte[]> GetSegments() =>
            files.GetFileNames().Filter(name => name.StartsWith("log-", StringComparison.Ordinal)).Map(name => files[name]);
    }

    [Fact]
    public void Failed_storage_neither_saves_nor_reads_snapshots()
    {
        var driver = new StorageEngineDriver(files);
        files.BeforeChange = _ => throw new IOException("simulated failure");
        driver.Execute(Vote(1));

        Assert.Throws<StorageFailureException>(() => driver.Engine.ReadSnapshot(Snapshot.Empty, 0, 0));
        Assert.Throws<StorageFailureException>(() => driver.Engine.SaveSnapshot(LogPosition.Zero, ClusterConfiguration.Empty, _ => { }));
    }

    [Fact]
    public void Full_disk_during_a_snapshot_fails_the_storage_even_if_the_callback_ignores_it()
    {
        var driver = new StorageEngineDriver(files);
        files.BeforeChange = call =>
        {
            if (call.StartsWith("write snapshot", StringComparison.Ordinal)) throw new IOException("No space left on device");
        };

        var failure = Assert.Throws<StorageFailureException>(() =>
            driver.Engine.SaveSnapshot(LogPosition.Zero, ClusterConfiguration.Empty, writer =>
            {
                for (var written = 0; written < 1 << 20; written += 1000)
                {
                    try
                    {
                        writer.GetSpan(1000);
                        writer.Advance(1000);
                    }
                    catch (IOException)
                    {
                        return;
                    }
                }
            }));

        Assert.Same(failure, driver.Engine.Failure);
    }

    [Fact]
    public void Exception_of_an_observer_fails_the_storage_and_all_later_changes()
    {
        var engine = new StorageEngineDriver(files).Engine;
        var events = new List<string>();
        StorageWorkItem CreateChange(string name, ulong term, Action onDurable) => new StorageWorkItem.PersistChange(
            Vote(term),
            Observer.Create<Unit>(
                _ =>
                {
                    events.Add($"{name} is durable");
                    onDurable();
                },
                failure => events.Add($"{name}: {failure.Message}"),
                () => events.Add($"{name} is completed")));

        engine.ProcessBatch([
            CreateChange("first", 1, () => { }),
            CreateChange("second", 2, () => throw new InvalidOperationException("from the observer")),
            CreateChange("third", 3, () => { }),
        ]);
        engine.ProcessBatch([CreateChange("fourth", 4, () => { })]);

        const string Reason = "The storage in /disk has failed and accepts no more work: from the observer";
        Assert.Equal(
            ["first is durable", "first is completed", "second is durable", $"third: {Reason}", $"fourth: {Reason}"], events);
        Assert.Equal(Reason, engine.Failure?.Message);
    }

    [Theory]
    [InlineData(51)]
    [InlineData(52)]
    [InlineData(53)]
    public void Durable_state_can_be_read_again_while_obsolete_files_are_being_deleted(int seed)
    {
        var scenario = StorageScenario.Generate(seed, operations: 60);
        files.PendingDeletions = new Queue<string>();
        files.Capacity = 100 << 20;         // a large disk would keep more files for reuse
        var driver       = new StorageEngineDriver(files);
        var deletedCount = 0;
        foreach (var operation in scenario.Operations)
        {
            driver.Execute(operation);
            files.BeforeOpen = () =>
            {
                deletedCount += files.PendingDeletions.Count;
                files.CompleteDeletions();
            };
            var expected = scenario.States[driver.AcknowledgedCount];
            Assert.True(expected.IsSameAs(driver.Recover()), $"seed {seed}, after change {driver.AcknowledgedCount}");
            files.BeforeOpen = () => { };
        }

        Assert.Null(driver.Failure);
        Assert.True(deletedCount > 10, $"only {deletedCount} files were deleted meanwhile");
    }

    /// <summary>Executes a scenario in which one call fails, and checks what is recovered afterwards.</summary>
    private static void AssertSurvivesFailure(StorageScenario scenario, bool isWindows, int failingCall, string context, Random random)
    {
        var files  = SimulatedFileSystem.CreateFor(isWindows);
        var driver = default(StorageEngineDriver);
        files.BeforeChange = _ =>
        {
            if (files.ChangeCount == failingCall) throw new IOException("simulated failure");
        };
        try
        {
            driver = new StorageEngineDriver(files);
            foreach (var operation in scenario.Operations) Execute(driver, operation, context);
        }
        catch (StorageFailureException failure)
        {
            Assert.True(driver is null, $"{context}: {failure}");           // only opening may throw
        }

        var (minimum, maximum) = (driver?.AcknowledgedCount ?? 0, driver?.SubmittedCount ?? 0);
        Assert.True(driver is null || minimum == maximum || driver.Failure is StorageFailureException, $"{context}: {driver?.Failure}");
        var killed    = files.SimulateKill();
        var recovered = AssertRecovers(killed, scenario, minimum, maximum, context);
        AssertRecovers(killed.SimulateCrash(() => false), scenario, recovered, recovered, context);    // a recovered state is durable
        AssertRecovers(files.SimulateCrash(() => random.Next(2) == 0), scenario, minimum, maximum, context);
    }

    private static void Execute(StorageEngineDriver driver, StorageOperation operation, string context)
    {
        var (failure, acknowledgedCount) = (driver.Engine.Failure, driver.AcknowledgedCount);
        driver.Execute(operation);
        Assert.True(
            failure is null || driver.AcknowledgedCount == acknowledgedCount, $"{context}: failed storage has acknowledged a change");
    }

    /// <summary>Returns the index of the recovered state in the scenario.</summary>
    private static int AssertRecovers(SimulatedFileSystem files, StorageScenario scenario, int minimum, int maximum, string context)
    {
        var recovered = new StorageEngineDriver(files).RecoveredState;
        var index = scenario.States.FindIndex(minimum, maximum - minimum + 1, state => state.IsSameAs(recovered));
        Assert.True(index >= 0, $"{context}: {recovered} is none of the states {minimum} to {maximum}");
        return index;
    }

    private static int CountCalls(StorageScenario scenario, bool isWindows)
    {
        var files  = SimulatedFileSystem.CreateFor(isWindows);
        var driver = new StorageEngineDriver(files);
        foreach (var operation in scenario.Operations) driver.Execute(operation);
        return files.ChangeCount;
    }

    /// <summary>The same tests under the rules of Windows for sharing files.</summary>
    public sealed class WithScanner : StorageEngineTests
    {
        public WithScanner() => files.HasScanner = true;
    }
}
