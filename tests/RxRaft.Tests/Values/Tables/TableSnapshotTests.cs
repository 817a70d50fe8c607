using System.Collections.Immutable;
using System.IO;
using System.Linq;
using static RxRaft.Tests.TableSnapshots;

namespace RxRaft.Tests;

/// <summary>Tables in snapshots, digests and contracts.</summary>
public sealed class TableSnapshotTests
{
    private static readonly Depot Sample = Read<Depot>(Write(CreateDepot(new(1))));

    [Fact]
    public void Table_and_dictionary_read_the_snapshots_of_each_other()
    {
        var dictionaries = new OldDepot("north", Sample.Parcels.ToImmutableDictionary(), Sample.Shelves.ToImmutableDictionary(), 3);

        Assert.Equal(Sample, Read<Depot>(Write(dictionaries), build: 1));
        Assert.Equal(Inspect(Sample).Digest, Inspect(Read<OldDepot>(Write(Sample), build: 1)).Digest);
    }

    [Fact]
    public void Table_has_the_contract_of_a_dictionary() => Assert.Equal(
        CreateMachine(ImmutableDictionary<(int, int), Counted>.Empty).Contract.GetStateHash(1),
        CreateMachine(Table<(int, int), Counted>.Empty).Contract.GetStateHash(1));

    [Fact]
    public void Unique_index_that_is_added_without_a_level_changes_the_contract()
    {
        var recorded = CreateMachine(ImmutableDictionary<int, Parcel>.Empty).Contract.ToJson(1);

        var difference = CreateMachine(Table<int, Parcel>.Empty).Contract.DescribeDifferences(recorded, level: 1);

        Assert.Equal("Parcel.ByCode is new: add [FeatureLevel(Added = 2)] to it", difference);
    }

    [Fact]
    public void Snapshots_digests_sizes_and_checks_create_no_row()
    {
        var rows = Enumerable.Range(0, 500).Select(number => new Counted(number));
        var table = Read<Table<int, Counted>>(Write(rows.ToTable(row => row.Value)));
        var (machine, created) = (GetMachine<Table<int, Counted>>(), Counted.Count);
        var verifier = new SnapshotVerifier<Table<int, Counted>>(machine, maxBytes: null);

        var snapshot = Write(table);
        verifier.VerifyState(table, new(snapshot));
        verifier.VerifyWithoutSnapshot(table);
        var restored = Read<Table<int, Counted>>(snapshot);
        new DeterminismCheck<Table<int, Counted>>(machine, CheckDepth.AllStates, problem => Assert.Fail(problem)).CheckStorage(restored);

        Assert.Equal((Inspect(table).Digest, ValueDigest.Compute(table)), (Inspect(restored).Digest, ValueDigest.Compute(restored)));
        Assert.InRange(verifier.Measure(restored), 500 * 20, 500 * 100);
        Assert.Equal(250, restored.By(Counted.ByParity, true).Count);
        Assert.Equal(created, Counted.Count);
    }

    [Fact]
    public void Snapshot_for_library_level_1_has_the_format_of_the_first_release()
    {
        var snapshot = Write(Sample, build: 0);

        Assert.Equal(9, snapshot[0]);
        Assert.Equal(Sample, Read<Depot>(snapshot));
    }

    [Fact]
    public void Stored_snapshot_of_version_12_opens_in_another_build()
    {
        var stored = Convert.FromBase64String(
            "DAABAAAHCQAAAAB7IjEiOiJhIiwiMiI6ImIifREAAAAAAAAAAreuvw5OdtcVt66/Dk521xUBAQIFCxwUAAAAGAAAACAAAAAoAAAAgAAAAYAAAAIiMSI6Ez8j"
            + "9aTnd+ITPyP1pOd34gAAAAAAAAAAEQAAAAAAAAC6fApT+Mqe20MAAAAAAAAAbiaIW3H8u7ooAAAAAAAAAHMAAAAAAAAA");

        Assert.Equal(12, stored[0]);
        Assert.Equal(["a".At(1), "b".At(2)], Read<Table<int, string>>(stored, build: 1).ToArray());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Digest_and_levels_of_rows_are_those_of_a_dictionary_at_each_level(int level)
    {
        var rows = ImmutableDictionary<int, Versioned>.Empty.Add(1, new(Old: "a")).Add(2, new(New: "b")).Add(3, new(Kind: Kind.Legacy));

        Assert.All([rows, rows.Remove(2), rows.Remove(3)], kept =>
        {
            var table = rows.ToTable().RemoveRange(rows.Keys.Except(kept.Keys));
            var (expected, actual) = (Inspect(kept, level), Inspect(table, level));
            Assert.Equal(expected.Digest, actual.Digest);
            Assert.Equal(expected.DescribePrematureUse(level), actual.DescribePrematureUse(level));
            Assert.Equal(expected.DescribeUseAfterRemoval(level), actual.DescribeUseAfterRemoval(level));
        });
    }

    [Fact]
    public void Damaged_row_is_reported_with_its_table()
    {
        var snapshot = Write(Sample);
        snapshot[snapshot.AsSpan().IndexOf("shelf"u8)] ^= 1;

        var failure = Assert.Throws<InvalidDataException>(() => Read<Depot>(snapshot));

        Assert.StartsWith("A page of table 2 in the snapshot is damaged", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Random_damage_of_the_pages_is_reported_or_has_no_effect()
    {
        var (snapshot, random) = (Write(Sample), new Random(1));
        var pages = ReplicatedStateFormat.GetStateBytes(new(snapshot)).Pages!.Value;
        var start = snapshot.Length - sizeof(long) - (int)pages.Length;
        for (var round = 0; round < 400 * CampaignSeeds.Count; round++)
        {
            // Half of the damage is near an end, where the numbers are dense.
            var (damaged, distance) = (snapshot.ToArray(), random.Next(round % 2 == 0 ? 100 : (int)pages.Length - 8));
            var position = random.Next(2) == 0 ? start + distance : start + (int)pages.Length - 8 - distance;
            random.GetItems<byte>([0, 1, 2, 127, 128, 255], damaged.AsSpan(position, random.Next(1, 9)));

            var failure = Record.Exception(() => Assert.Equal(Sample, Read<Depot>(damaged)));

            Assert.True(failure is null ? damaged.SequenceEqual(snapshot) : failure is InvalidDataException, $"round {round}: {failure}");
        }
    }

    private static Depot CreateDepot(Random random) => new(
        "north", Enumerable.Range(0, 150).Select(key => Parcel.Draw(random).At($"\"{key}+")).ToTable(),
        Enumerable.Range(0, 150).Select(key => $"shelf{key}".At((key % 7, key))).ToTable(), Gates: 3);

    private enum Kind { Usual, [FeatureLevel(Removed = 3)] Legacy }

    private sealed record Depot(string Name, Table<string, Parcel> Parcels, Table<(int, int), string> Shelves, int Gates);

    private sealed record OldDepot(
        string Name, ImmutableDictionary<string, Parcel> Parcels, ImmutableDictionary<(int, int), string> Shelves, int Gates);

    private sealed record Versioned(
        [FeatureLevel(Removed = 2)] string? Old = null, [FeatureLevel(Added = 2)] string? New = null, Kind Kind = Kind.Usual);

    private sealed record Counted
    {
        public static readonly TableIndex<Counted, bool> ByParity = new(row => row.Value % 2 == 0);

        [ThreadStatic]
        private static int count;

        public Counted(int value) => (Value, count) = (value, count + 1);

        public static int Count => count;

        public int Value { get; init; }
    }
}
