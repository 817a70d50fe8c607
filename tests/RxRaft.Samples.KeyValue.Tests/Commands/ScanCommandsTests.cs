using System.Collections.Generic;
using System.Linq;
using CsCheck;

namespace RxRaft.Samples.KeyValue;

public sealed class ScanCommandsTests
{
    [Fact]
    public void Scan_returns_permanent_keys_exactly_once_while_other_keys_change() =>
        Gen.Select(Gen.Int[0, 300].HashSet[0, 60], Gen.Int[0, 300].Array[0, 60], Gen.Int[1, 9]).Sample((permanent, changing, count) =>
        {
            var store = permanent.Aggregate(Store.Empty, (current, i) => Add(current, $"permanent{i}"));
            var names = new List<string>();
            for (var (cursor, page) = ("0", 0); page == 0 || cursor != "0"; page++)
            {
                var reply = Assert.IsType<Reply.Array>(store.Read($"SCAN {cursor} COUNT {count}"));
                names.AddRange(((Reply.Array)reply.Items[1]).Items.Select(name => name.Format()));
                cursor = reply.Items[0].Format();
                if (page < changing.Length) store = AddOrRemove(store, $"changing{changing[page]}");
            }

            Assert.Equal(permanent.Count, names.Count(name => name.StartsWith("permanent", StringComparison.Ordinal)));
            Assert.Equal(names.Count, names.Distinct().Count());
        }, iter: 200);

    [Fact]
    public void Cursor_is_a_signed_number()
    {
        var store = Enumerable.Range(0, 100).Aggregate(Store.Empty, (current, i) => Add(current, $"{i}key"));

        var lastCursor = Assert.IsType<Reply.Array>(store.Read("SCAN 0 COUNT 99")).Items[0].Format();

        Assert.InRange(long.Parse(lastCursor), long.MaxValue / 2, long.MaxValue);
    }

    [Fact]
    public void Scan_applies_filters_and_skips_expired_keys()
    {
        var store = Seq("a1", "a2", "b1").Fold(Store.Empty with { Now = 5 }, (current, name) =>
            current.Put(Key.FromText(name), new StoredValue(Bytes.Empty, name == "a2" ? Some(5L) : None)));

        Assert.Equal("[0 [a1]]", store.Read("SCAN 0 MATCH a* COUNT 100").Format());
        Assert.Equal("[0 []]", store.Read("SCAN 0 COUNT 100 TYPE hash").Format());
        Assert.Equal(["a1", "b1"], store.Read("KEYS ?1").Format().Trim('[', ']').Split(' ').Order(StringComparer.Ordinal));
    }

    private static Store Add(Store store, string name) => store.Put(Key.FromText(name), new StoredValue(Bytes.Empty, None));

    private static Store AddOrRemove(Store store, string name) =>
        store.Find(Key.FromText(name)).IsSome ? store.Remove(Key.FromText(name)) : Add(store, name);
}
