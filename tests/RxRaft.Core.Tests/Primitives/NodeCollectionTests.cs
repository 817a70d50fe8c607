using System.Collections.Generic;
using System.Linq;
using CsCheck;

namespace RxRaft.Tests;

public sealed class NodeCollectionTests
{
    private static readonly Gen<(bool IsAdded, NodeId Id, int Value)[]> Changes =
        Gen.Select(Gen.Bool, Gen.ULong[1, 6].Select(id => new NodeId(id)), Gen.Int[0, 2]).Array[0, 30];

    [Fact]
    public void A_set_has_the_ids_of_a_sorted_set_and_equals_only_a_set_with_the_same() => Changes.Sample(changes =>
    {
        var (set, model) = (NodeSet.Empty, new SortedSet<NodeId>());
        foreach (var (isAdded, id, _) in changes)
        {
            var before = set;
            set = isAdded ? set.Add(id) : set.Remove(id);
            var hasChanged = isAdded ? model.Add(id) : model.Remove(id);

            Assert.Equal(model.ToArray(), set.ToArray());
            Assert.Equal(hasChanged, before != set);
            Assert.Equal(isAdded, set.Contains(id));
        }
    });

    [Fact]
    public void A_map_has_the_items_of_a_sorted_dictionary_and_equals_only_a_map_with_the_same() => Changes.Sample(changes =>
    {
        var (map, model) = (NodeMap.Empty<int>(), new SortedDictionary<NodeId, int>());
        foreach (var (isAdded, id, value) in changes)
        {
            var (before, modelBefore) = (map, model.ToArray());
            map = isAdded ? map.AddOrUpdate(id, value) : map.Remove(id);
            if (isAdded) model[id] = value;
            else model.Remove(id);

            Assert.Equal(model.Select(pair => (pair.Key, pair.Value)).ToArray(), map.ToArray());
            Assert.Equal(modelBefore.SequenceEqual(model), before == map);
            Assert.Equal(isAdded ? Some(value) : None, map.Find(id));
        }
    });
}
