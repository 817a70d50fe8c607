using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using Model = System.Collections.Immutable.ImmutableSortedDictionary<int, RxRaft.Tests.Parcel>;
using Parcels = RxRaft.Table<int, RxRaft.Tests.Parcel>;

namespace RxRaft.Tests;

/// <summary>Compares a table with a sorted dictionary after random changes, which grow it to three levels and empty it again.</summary>
public sealed class TableModelTests
{
    private const int KeyCount = 6_000;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Math.Max(2, CampaignSeeds.Count / 5))];

    [Theory, MemberData(nameof(Seeds))]
    public void Rows_and_their_ranges_are_those_of_a_sorted_dictionary(int seed) => Run(seed, (random, table, model) =>
    {
        var (low, high) = (random.Next(KeyCount), random.Next(KeyCount));
        Assert.Equal(model, table);
        Assert.Equal(model.GetValueOrDefault(low), table.GetValueOrDefault(low));
        Assert.Equal(model.Keys.Where(key => key >= low && key < high), table.Values.From(low).Before(high).Keys);
        Assert.Equal(model.Keys.Where(key => key > low && key <= high).Reverse(), table.Values.After(low).To(high).Reverse().Keys);
        Assert.Equal(model.Count(item => item.Key <= high), table.Values.To(high).Count);
        Assert.Equal(model.Where(item => item.Key >= low && item.Key <= high), table.Values.From(low).To(high).ToTable());
    });

    [Theory, MemberData(nameof(Seeds))]
    public void Indexes_agree_with_the_rows(int seed) => Run(seed, (random, table, model) =>
    {
        var (owner, due) = ($"owner{random.Next(9)}", random.Next(-20, 20));
        var owned = model.Where(item => item.Value.Owner == owner).ToList();
        var tagged = model.SelectMany(item => item.Value.Tags.Distinct(), (item, tag) => (tag, item.Key));
        Assert.Equal(owned.Select(item => item.Value), table.By(Parcel.ByOwner, owner));
        Assert.Equal(owned.Count(item => item.Value.Due is not null), table.By(Parcel.ByOwner, owner).ToTable().By(Parcel.ByDue).Count);
        Assert.Equal(
            model.Where(item => item.Value.Due <= due).OrderBy(item => item.Value.Due).Select(item => item.Key),
            table.By(Parcel.ByDue).To(due).Keys);
        Assert.Equal(tagged.OrderBy(one => one.tag, StringComparer.Ordinal).Select(one => one.Key), table.By(Parcel.ByTag).Keys);
    });

    [Theory, MemberData(nameof(Seeds))]
    public void Pages_add_up_to_their_range(int seed) => Run(seed, (random, table, _) =>
    {
        var range = random.Next(2) == 0 ? table.By(Parcel.ByTag, "tag1") : table.By(Parcel.ByOwner).From("owner7").Reverse();
        var (take, rows) = (random.Next(1, 400), new List<Parcel>());
        for (var page = range.GetPage(take); ; page = range.GetPage(take, page.Next))
        {
            rows.AddRange(page.Rows);
            if (page.Next is null) break;

            Assert.Equal(take, page.Rows.Length);
        }

        Assert.Equal(range, rows);
    });

    [Theory, MemberData(nameof(Seeds))]
    public void Changes_are_the_difference_of_any_two_versions(int seed)
    {
        List<(Parcels Table, Model Model)> versions = [];
        Run(seed, (random, table, model) =>
        {
            versions.Add((table, model));
            var (earlier, old) = versions[random.Next(2) == 0 ? random.Next(versions.Count) : Math.Max(0, versions.Count - 2)];

            var changes = table.GetChangesSince(earlier);

            Assert.Equal(model.Where(item => !old.ContainsKey(item.Key)), changes.Added);
            Assert.Equal(model.Where(item => old.TryGetValue(item.Key, out var row) && row != item.Value), changes.Updated);
            Assert.Equal(old.Where(item => !model.ContainsKey(item.Key)), changes.Removed);
        });
    }

    [Theory, MemberData(nameof(Seeds))]
    public void Digests_depend_on_no_history_and_are_those_of_a_dictionary(int seed) => Run(seed, (_, table, model) =>
    {
        var rebuilt = model.Reverse().ToTable();
        var (ofTable, ofModel) = (TableSnapshots.Inspect(table), TableSnapshots.Inspect(model));
        Assert.True(rebuilt == table);
        Assert.Equal(ValueDigest.Compute(rebuilt), ValueDigest.Compute(table));
        Assert.Equal((ofModel.Digest, ofModel.ContentDigest), (ofTable.Digest, ofTable.ContentDigest));
    });

    [Fact]
    public void Table_that_was_nearly_emptied_gives_its_memory_back()
    {
        var full = Enumerable.Range(0, 20_000).ToTable(key => key);

        var sparse = Enumerable.Range(0, 20_000).Where(key => key % 100 > 0).Aggregate(full, (table, key) => table.Remove(key));

        Assert.InRange(((ITable)sparse).Bytes, 1, 2 * ((ITable)sparse.ToTable()).Bytes);
    }

    [Fact]
    public void Size_follows_rows_that_change_one_by_one()
    {
        var table = Enumerable.Range(0, 5_000).Select(key => new string('x', 150).At(key)).ToTable();

        var changed = Enumerable.Range(0, 5_000).Aggregate(table, (rows, key) => rows.SetItem(key, new('x', 100)));

        Assert.Equal(5_000 * 50, ((ITable)table).Bytes - ((ITable)changed).Bytes);
    }

    private static void Run(int seed, Action<Random, Parcels, Model> check)
    {
        var (random, table, model) = (new Random(seed), Parcels.Empty, Model.Empty);
        for (var round = 0; round < 24; round++)
        {
            var start = random.Next(KeyCount);
            var keys = Enumerable.Range(0, random.Next(3) == 0 ? random.Next(4) : random.Next(2_500))
                .Select(offset => round % 2 == 0 ? random.Next(KeyCount) : (start + offset) % KeyCount).ToList();
            var items = keys.ConvertAll(key => Parcel.Draw(random).At(key));
            var removed = round == 21 ? [.. model.Keys] : keys;
            (table, model) = random.Next(24) < round || round == 21
                ? (table.RemoveRange(removed), model.RemoveRange(removed))
                : (table.SetItems(items), model.SetItems(items));

            // Through the pages of this build, or through the JSON of another.
            if (round % 3 == 0) table = TableSnapshots.Read<Parcels>(TableSnapshots.Write(table), TableSnapshots.Build + (uint)round % 2);
            check(random, table, model);
        }
    }
}
