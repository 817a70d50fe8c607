using System.Collections.Generic;
using System.Linq;
using RxRaft.Verification;

namespace RxRaft.Tests;

/// <summary>Reading storage whose durable files have changed: it is rejected, or the change has no effect.</summary>
public sealed class StorageReaderTests
{
    [Theory]
    [InlineData(31)]
    [InlineData(33)]
    [InlineData(40)]
    [Trait(Category.Name, Category.Slow)]
    public void Flipped_bit_is_rejected_or_has_no_effect(int seed)
    {
        var (files, expected) = CreateStorage(seed);
        var (harmlessCount, rejectedCount) = (0, 0);
        foreach (var name in files.GetFileNames())
        {
            var original = files[name];
            foreach (var bit in SelectBits(original))
            {
                var damaged = original.ToArray();
                damaged[bit / 8] ^= (byte)(1 << bit % 8);
                files[name] = damaged;
                if (IsRejected(files, expected, $"seed {seed}, {name}, bit {bit % 8} of byte {bit / 8}")) rejectedCount++;
                else harmlessCount++;
            }

            files[name] = original;
        }

        Assert.True(rejectedCount > 1000 && harmlessCount > 0, $"{rejectedCount} rejected, {harmlessCount} harmless");
    }

    [Theory]
    [InlineData(34)]
    [InlineData(35)]
    public void Lost_sector_is_rejected_unless_it_looks_like_a_torn_last_frame(int seed)
    {
        var (files, expected) = CreateStorage(seed);
        var lastState = new StorageEngineDriver(files.SimulateKill()).RecoveredState;
        var scenario  = StorageScenario.Generate(seed, operations: 12);
        foreach (var name in files.GetFileNames().Filter(IsSegment))
        {
            var original = files[name];
            for (var sector = 0; sector < original.Length / 512; sector++)
            {
                var damaged = original.ToArray();
                damaged.AsSpan(sector * 512, 512).Clear();
                files[name] = damaged;
                var (state, isTorn) = TryRead(files);
                Assert.True(
                    state is null || state.IsSameAs(lastState) || (isTorn && scenario.States.Exists(earlier => earlier.IsSameAs(state))),
                    $"seed {seed}, {name}, sector {sector}: {state}, not {expected}");
            }

            files[name] = original;
        }
    }

    [Theory]
    [InlineData(36)]
    [InlineData(37)]
    public void Missing_file_is_rejected_unless_it_was_unused(int seed)
    {
        var (files, expected) = CreateStorage(seed);
        var firstSegment = files.GetFileNames().Find(IsSegment);
        foreach (var name in files.GetFileNames().Filter(name => name != StorageFileNames.Lock))
        {
            var remaining = files.SimulateKill();
            remaining.Remove(name);

            // The first segment can be obsolete, and kept only for reuse.
            var isUsed = !IsSegment(name) || HasFrames(files[name]);
            Assert.True(
                IsRejected(remaining, expected, $"seed {seed}, {name}") == isUsed || name == firstSegment, $"seed {seed}: without {name}");
        }
    }

    [Theory]
    [InlineData(33)]
    [InlineData(34)]
    [InlineData(35)]
    [InlineData(37)]
    public void Missing_last_segments_are_rejected_if_one_of_them_was_used(int seed)
    {
        var (files, _) = ExecuteScenario(seed);
        var expected = Read(files).State;
        var segments = files.GetFileNames().Filter(IsSegment).Rev().Strict();

        var (remaining, rejectedCount) = (files.SimulateKill(), 0);
        foreach (var name in segments.Take(segments.Count - 1))
        {
            var isUsed = HasFrames(files[name]);
            remaining.Remove(name);
            Assert.Equal(isUsed, IsRejected(remaining, expected, $"seed {seed}, without {name} and later segments"));
            if (isUsed) rejectedCount++;
        }

        Assert.True(rejectedCount > 0, $"seed {seed}: {segments}");
    }

    [Fact]
    public void File_of_wrong_length_is_rejected()
    {
        var (files, expected) = CreateStorage(38);
        foreach (var name in files.GetFileNames().Filter(name => name != StorageFileNames.Lock))
        {
            var original = files[name];
            int[] lengths = [0, 1, 63, original.Length - 512, original.Length - 1, original.Length + 1, original.Length + 512];
            foreach (var length in lengths.Where(length => length >= 0))
            {
                var damaged = new byte[length];
                original.AsSpan(0, Math.Min(length, original.Length)).CopyTo(damaged);
                files[name] = damaged;
                Assert.True(IsRejected(files, expected, $"{name} with {length} bytes"), $"{name} with {length} of {original.Length} bytes");
            }

            files[name] = original;
        }
    }

    /// <summary>All frames in the sector are lost, see formats.md.</summary>
    [Fact]
    public void Blank_sector_with_a_part_of_the_last_frame_looks_like_a_crash()
    {
        var files  = new SimulatedFileSystem();
        var driver = new StorageEngineDriver(files);
        for (ulong term = 1; term <= 3; term++) driver.Execute(StorageTestData.Vote(term));     // three frames in one sector
        files[StorageFileNames.ForSegment(1)].AsSpan(512, 512).Clear();

        var contents = Read(files);

        Assert.Equal((3, PersistentState.Empty, None), (driver.AcknowledgedCount, contents.State, contents.RecoveryReport.TornTail));
    }

    /// <summary>Returns storage after a random scenario and a restart, with its state.</summary>
    private static (SimulatedFileSystem Files, PersistentState State) CreateStorage(int seed)
    {
        var (files, lastState) = ExecuteScenario(seed);
        var restarted = files.SimulateCrash(() => false);
        new StorageEngineDriver(restarted).Engine.Dispose();                // deletes obsolete files
        return (restarted, lastState);
    }

    private static (SimulatedFileSystem Files, PersistentState State) ExecuteScenario(int seed)
    {
        var scenario = StorageScenario.Generate(seed, operations: 12);
        var files    = new SimulatedFileSystem();
        var driver   = new StorageEngineDriver(files);
        foreach (var operation in scenario.Operations) driver.Execute(operation);
        Assert.Null(driver.Failure);
        return (files, scenario.States[^1]);
    }

    private static bool IsSegment(string name) => StorageFileNames.ParseSegmentNumber(name).IsSome;

    private static bool HasFrames(byte[] segment) => segment.AsSpan(512).ContainsAnyExcept((byte)0);

    /// <summary>Returns all bits of each written part, and some bits of each sector in a blank part.</summary>
    private static IEnumerable<int> SelectBits(byte[] bytes)
    {
        for (var block = 0; block < bytes.Length; block += 32)
        {
            var isBlank = !bytes.AsSpan(block, Math.Min(32, bytes.Length - block)).ContainsAnyExcept((byte)0);
            if (!isBlank || block % 512 == 0)
                for (var bit = block * 8; bit < Math.Min(block + 32, bytes.Length) * 8; bit += isBlank ? 97 : 1)
                    yield return bit;
        }
    }

    /// <summary>Returns whether storage is rejected. Otherwise it must have the expected state.</summary>
    private static bool IsRejected(SimulatedFileSystem files, PersistentState expected, string context)
    {
        try
        {
            var state = Read(files).State;
            Assert.True(state.IsSameAs(expected), $"{context}: {state}, not {expected}");
            return false;
        }
        catch (StorageCorruptionException exception)
        {
            Assert.True(exception.File.StartsWith("/disk/", StringComparison.Ordinal) && exception.Offset >= 0, context);
            Assert.Contains($"{exception.File} is damaged at byte {exception.Offset}: ", exception.Message, StringComparison.Ordinal);
            return true;
        }
        catch (StorageUnusableException)
        {
            return true;                                                    // another cluster name or format version
        }
        catch (System.IO.FileNotFoundException)
        {
            return true;                                                    // no identity; StorageInitializer checks that first
        }
    }

    private static (PersistentState? State, bool IsTorn) TryRead(SimulatedFileSystem files)
    {
        try
        {
            var contents = Read(files);
            return (contents.State, contents.RecoveryReport.TornTail.IsSome);
        }
        catch (StorageCorruptionException)
        {
            return (null, false);
        }
    }

    private static StorageContents Read(SimulatedFileSystem files) =>
        new StorageReader(files, StorageEngineDriver.Cluster, StorageEngineDriver.Self).Read();
}
