using System.Threading;

namespace RxRaft.Verification.ModelChecking;

/// <summary>Thread-safe set of the 64-bit fingerprints of all states found.</summary>
/// <remarks>
/// Consists of hash tables with open addressing, each at most three quarters full, with 8 bytes a slot. It does not store the
/// states themselves. Among n states, two have the same fingerprint with a probability of about n² / 2^65, times at most the
/// number of node permutations; one of them is then not explored. For 100 million states and three nodes this is below 0.2 %.
/// </remarks>
internal sealed class FingerprintSet
{
    private const int ShardCount = 1024;
    private readonly Shard[] shards = new Shard[ShardCount];

    public FingerprintSet()
    {
        for (var i = 0; i < ShardCount; i++) shards[i] = new Shard();
    }

    /// <summary>Adds a fingerprint, and returns whether it is new.</summary>
    /// <param name="fingerprint">Must not be 0, which marks an empty slot.</param>
    public bool Add(ulong fingerprint) => shards[fingerprint >> 54].Add(fingerprint);

    private sealed class Shard
    {
        private readonly Lock gate = new();
        private ulong[] slots = new ulong[64];
        private int count;

        public bool Add(ulong fingerprint)
        {
            lock (gate)
            {
                if (!TryInsert(slots, fingerprint)) return false;
                if (++count * 4L > slots.Length * 3L) Grow();
                return true;
            }
        }

        private static bool TryInsert(ulong[] slots, ulong fingerprint)
        {
            var mask = slots.Length - 1;
            for (var index = (int)fingerprint & mask; ; index = (index + 1) & mask)
            {
                if (slots[index] == fingerprint) return false;
                if (slots[index] != 0) continue;
                slots[index] = fingerprint;
                return true;
            }
        }

        private void Grow()
        {
            var larger = new ulong[2 * slots.Length];
            foreach (var fingerprint in slots)
                if (fingerprint != 0) TryInsert(larger, fingerprint);
            slots = larger;
        }
    }
}
