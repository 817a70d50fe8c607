using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Samples.KeyValue;

public sealed class KeyTests
{
    /// <remarks>The cursors of SCAN come from hashes, and the store is sorted by them.</remarks>
    [Fact]
    public void Hash_of_a_key_does_not_change_between_versions()
    {
        Assert.Equal(0xcbf29ce484222325, Fnv.Hash([]));
        Assert.Equal(0x85944171f73967e8, Fnv.Hash("foobar"u8));
    }

    /// <remarks>
    /// The lower 32 bits of FNV are easy to attack: two blocks that lead from the same state to the same state are found at once, and
    /// n such pairs in a row give 2^n keys with equal bits. A hash table of such keys would be a linked list.
    /// </remarks>
    [Fact]
    public void Client_cannot_create_many_keys_with_the_same_hash_code()
    {
        var (keys, state) = (new List<byte[]> { System.Array.Empty<byte>() }, (uint)Fnv.Hash([]));
        for (var pair = 0; pair < 8; pair++)
        {
            var (first, second, nextState) = FindCollision(state);
            keys  = keys.SelectMany(key => new[] { [.. key, .. first], key.Concat(second).ToArray() }).ToList();
            state = nextState;
        }

        Assert.Equal(256, keys.Count);
        Assert.Single(keys.Select(key => (uint)Fnv.Hash(key)).Distinct());
        Assert.InRange(keys.Select(key => new Key(new Bytes(key)).GetHashCode()).Distinct().Count(), 250, 256);
    }

    /// <summary>Finds two blocks that change the lower half of an FNV hash in the same way.</summary>
    private static (byte[] First, byte[] Second, uint NextState) FindCollision(uint state)
    {
        var blocks = new Dictionary<uint, byte[]>();
        for (var i = 1UL; ; i++)
        {
            var block     = BitConverter.GetBytes(i * 0x9e3779b97f4a7c15);
            var nextState = block.Aggregate(state, (hash, value) => (hash ^ value) * (uint)(1099511628211UL & uint.MaxValue));
            if (!blocks.TryAdd(nextState, block)) return (blocks[nextState], block, nextState);
        }
    }
}
