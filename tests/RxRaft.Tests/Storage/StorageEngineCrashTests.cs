using System.Linq;
using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>
/// Crashes before every call that changes a file, with any part of the unsynced data lost. The recovered storage has all acknowledged
/// changes, no change that was not submitted, and each change completely or not at all.
/// </summary>
public sealed class StorageEngineCrashTests
{
    private const int OperationCount = 20;
    private const int OperationCountForTwoCrashes = 6;

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(4, false)]
    [InlineData(5, false)]
    [InlineData(6, false)]
    [InlineData(7, false)]
    [InlineData(8, false)]
    [InlineData(9, false)]
    [InlineData(10, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(3, true)]
    [InlineData(4, true)]
    [Trait(Category.Name, Category.Slow)]
    public void Storage_recovers_from_a_crash_between_any_two_calls(int seed, bool isWindows)
    {
        var (scenario, files, driver) = ExecuteWithCrashes(seed, isWindows, OperationCount, AssertRecovers);

        Assert.Equal(scenario.States.Count - 1, driver.AcknowledgedCount);
        files.BeforeChange("the end");
        Assert.True(files.ChangeCount > OperationCount);
    }

    [Theory]
    [InlineData(11, false)]
    [InlineData(12, false)]
    [InlineData(13, false)]
    [InlineData(11, true)]
    [Trait(Category.Name, Category.Slow)]
    public void Storage_recovers_from_a_crash_during_the_recovery_from_another_crash(int seed, bool isWindows) =>
        ExecuteWithCrashes(seed, isWindows, OperationCountForTwoCrashes, crash =>
        {
            crash.Files.BeforeChange = call =>
            {
                foreach (var files in SimulateFailures(crash.Files, crash.Random))
                    AssertRecovers(crash with { Files = files, Context = $"{crash.Context}, then {crash.Files.ChangeCount} ({call})" });
            };
            _ = new StorageEngineDriver(crash.Files);
        });

    [Fact]
    public void Simulated_crashes_include_hundreds_with_recycled_segments()
    {
        var count = 0;
        for (var seed = 1; seed <= 10; seed++)
            ExecuteWithCrashes(seed, isWindows: false, OperationCount, crash =>
            {
                if (crash.Files.GetFileNames().Exists(name => IsRecycledSegment(crash.Files, name))) count++;
            });

        Assert.True(count > 300, $"{count}");
    }

    private static bool IsRecycledSegment(SimulatedFileSystem files, string name) =>
        StorageFileNames.ParseSegmentNumber(name).IsSome && files[name] is { Length: > 8 } content && content[8] == 2;

    /// <summary>Executes a scenario, and checks, before every call, all files that a crash at that moment could leave.</summary>
    private static (StorageScenario Scenario, SimulatedFileSystem Files, StorageEngineDriver Driver) ExecuteWithCrashes(
        int seed, bool isWindows, int operationCount, Action<Crash> check)
    {
        var scenario = StorageScenario.Generate(seed, operations: operationCount);
        var files    = SimulatedFileSystem.CreateFor(isWindows);
        var random   = new Random(seed);
        var driver   = default(StorageEngineDriver);
        files.BeforeChange = call =>
        {
            var (minimum, maximum) = (driver?.AcknowledgedCount ?? 0, driver?.SubmittedCount ?? 0);
            foreach (var remaining in SimulateFailures(files, random))
                check(new(remaining, scenario, minimum, maximum, $"seed {seed}, call {files.ChangeCount} ({call})", random));
        };

        driver = new StorageEngineDriver(files);
        foreach (var operation in scenario.Operations)
        {
            driver.Execute(operation);
            driver.Engine.PollDiskSpace();          // repeats failed deletions
        }

        Assert.Null(driver.Failure);
        return (scenario, files, driver);
    }

    /// <summary>The files after a crash.</summary>
    /// <param name="MinState">The index of the first state of the scenario that may be recovered.</param>
    /// <param name="MaxState">The index of the last state of the scenario that may be recovered.</param>
    private sealed record Crash(
        SimulatedFileSystem Files, StorageScenario Scenario, int MinState, int MaxState, string Context, Random Random);

    /// <summary>Simulates power failures that keep nothing, everything or a part of the unsynced data, and a killed process.</summary>
    private static SimulatedFileSystem[] SimulateFailures(SimulatedFileSystem files, Random random) =>
    [
        files.SimulateCrash(() => false),
        files.SimulateCrash(() => true),
        files.SimulateCrash(() => random.Next(2) == 0),
        files.SimulateCrash(() => random.Next(5) == 0),
        files.SimulateCrash(() => random.Next(5) != 0),
        files.SimulateKill(),
    ];

    private static void AssertRecovers(Crash crash)
    {
        var (files, scenario, minimum, maximum, context, random) = crash;
        var first = Open(files, context);
        var index = scenario.States.FindIndex(minimum, maximum - minimum + 1, state => state.IsSameAs(first.RecoveredState));
        Assert.True(index >= 0, $"{context}: {first.RecoveredState} is none of the states {minimum} to {maximum}");
        AssertSnapshotIsReadable(first, context);

        // The node may act on the recovered state at once, so another power failure must not lose it.
        var second = Open(files.SimulateCrash(() => random.Next(2) == 0), context);
        Assert.True(first.RecoveredState.IsSameAs(second.RecoveredState), $"{context}: the recovered state was not durable");

        var (change, expected) = CreateNextChange(first.RecoveredState);
        first.Execute(change);
        Assert.True(first.AcknowledgedCount == 1, $"{context}: {first.Failure}");
        var third = Open(files.SimulateCrash(() => false), context);
        Assert.True(expected.IsSameAs(third.RecoveredState), $"{context}: a change after the recovery was not durable");
    }

    private static StorageEngineDriver Open(SimulatedFileSystem files, string context)
    {
        try
        {
            return new StorageEngineDriver(files);
        }
        catch (Exception exception)
        {
            throw new InvalidOperationException($"{context}: {exception.Message} ({string.Join(", ", files.FileSizes)})", exception);
        }
    }

    private static void AssertSnapshotIsReadable(StorageEngineDriver driver, string context)
    {
        var snapshot = driver.RecoveredState.Log.Snapshot;
        var bytes = driver.Engine.ReadSnapshot(snapshot, 0, (int)snapshot.Size);
        Assert.True(bytes.SequenceEqual(StorageScenario.GetContent(snapshot)), $"{context}: the snapshot has other bytes");
    }

    private static (Effect.Persist Change, PersistentState StateAfter) CreateNextChange(PersistentState state)
    {
        var entry  = new LogEntry(new(state.CurrentTerm.Next, state.Log.LastIndex.Next), Payload.Noop.Instance);
        var change = new Effect.Persist(
            entry.Term, new NodeId(3), None, LogPosition.Zero, state.Log.LastIndex, Seq1(entry), entry.Position);
        return (change, state.Apply(change));
    }
}
