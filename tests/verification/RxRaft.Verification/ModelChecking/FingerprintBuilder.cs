namespace RxRaft.Verification.ModelChecking;

/// <summary>Computes a 128-bit fingerprint of a sequence of words, with the nodes renamed by a permutation.</summary>
/// <param name="rename">The permutation: maps each node to its new name.</param>
/// <remarks>
/// Uses two chains of the SplitMix64 finalizer with different constants. Equal words give equal fingerprints in every process.
/// </remarks>
internal sealed class FingerprintBuilder(Func<NodeId, NodeId> rename)
{
    private ulong chainA = 0x243F6A8885A308D3, chainB = 0x13198A2E03707344;

    /// <summary>Fingerprint of all words added so far.</summary>
    public UInt128 Value => new(Mix(chainA ^ (chainB << 1)), Mix(chainB + chainA));

    public FingerprintBuilder AddWord(ulong word)
    {
        unchecked
        {
            chainA = Mix((chainA + 0x9E3779B97F4A7C15) ^ word);
            chainB = Mix((chainB ^ 0xD6E8FEB86659FD93) + word * 0xA24BAED4963EE407);
        }

        return this;
    }

    public FingerprintBuilder AddWord(long word) => AddWord(unchecked((ulong)word));

    public FingerprintBuilder AddWord(bool word) => AddWord(word ? 1UL : 2UL);

    public FingerprintBuilder AddNode(NodeId node) => AddWord(rename(node).Value);

    public FingerprintBuilder AddNode(Option<NodeId> node) => node.Case is NodeId some ? AddNode(some) : AddWord(0UL);

    /// <summary>Adds a start id, or a disk id. Those that name their node are renamed with it.</summary>
    public FingerprintBuilder AddStartId(ulong startId) => AddWord(StartIds.Rename(startId, rename));

    public FingerprintBuilder AddPosition(LogPosition position) => AddWord(position.Term.Value).AddWord(position.Index.Value);

    public FingerprintBuilder AddRequestId(RequestId request) => AddWord(request.Session.Value).AddWord(request.Sequence);

    public FingerprintBuilder AddBytes(ReadOnlyMemory<byte> bytes)
    {
        AddWord((ulong)bytes.Length);
        foreach (var value in bytes.Span) AddWord((ulong)value);
        return this;
    }

    /// <summary>Adds items whose order matters.</summary>
    public FingerprintBuilder AddOrdered<T>(Seq<T> items, Action<FingerprintBuilder, T> add)
    {
        AddWord((ulong)items.Count);
        foreach (var item in items) add(this, item);
        return this;
    }

    /// <summary>Adds items whose order does not matter. Renaming nodes can change the order of collections.</summary>
    public FingerprintBuilder AddUnordered<T>(System.Collections.Generic.IEnumerable<T> items, Action<FingerprintBuilder, T> add)
    {
        UInt128 sum = 0;
        foreach (var item in items)
        {
            var builder = new FingerprintBuilder(rename);
            add(builder, item);
            unchecked { sum += builder.Value; }
        }

        return AddWord((ulong)(sum >> 64)).AddWord((ulong)sum);
    }

    /// <summary>The SplitMix64 finalizer. It is bijective: different words give different results.</summary>
    public static ulong Mix(ulong word)
    {
        unchecked
        {
            word = (word ^ (word >> 30)) * 0xBF58476D1CE4E5B9;
            word = (word ^ (word >> 27)) * 0x94D049BB133111EB;
            return word ^ (word >> 31);
        }
    }
}
