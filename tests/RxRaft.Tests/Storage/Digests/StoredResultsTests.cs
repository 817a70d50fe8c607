using System.Linq;

namespace RxRaft.Tests;

public sealed class StoredResultsTests
{
    private static readonly LogIndex Index = new(300);

    private readonly InMemoryStorage storage = new();

    public StoredResultsTests() => Add(Index, digest: 7, build: 1);

    [Fact]
    public void Next_run_finds_a_digest_with_its_build() => Assert.Equal((7u, 1u), Open().Find(Index));

    [Fact]
    public void First_digest_of_an_entry_stays()
    {
        Add(Index, digest: 8, build: 2);

        Assert.Equal((7u, 1u), Open().Find(Index));
    }

    [Fact]
    public void Digest_counts_neither_for_another_cluster_nor_for_the_next_turn_of_the_ring()
    {
        Assert.Null(Open(cluster: 2).Find(Index));
        Assert.Null(Open().Find(Index + StoredResults.Capacity));
    }

    [Fact]
    public void Next_turn_of_the_ring_replaces_a_digest()
    {
        Add(Index + StoredResults.Capacity, digest: 8, build: 1);

        Assert.Equal((8u, 1u), Open().Find(Index + StoredResults.Capacity));
        Assert.Null(Open().Find(Index));
    }

    [Fact]
    public void Damaged_digest_counts_as_missing()
    {
        storage.WriteDigests(LastDigestFormat.AreaBytes + 12 * (long)Index.Value, [8]);

        Assert.Null(Open().Find(Index));
    }

    [Fact]
    public void Clear_removes_all_digests()
    {
        Open().Clear();

        Assert.Null(Open().Find(Index));
    }

    [Fact]
    public void Tail_has_the_digests_of_the_last_build_also_after_the_end_of_the_log()
    {
        Add(Index + 1, digest: 8, build: 2);
        Add(Index + 900, digest: 9, build: 2);

        var (build, results) = Open().ReadTail(lastIndex: Index);

        Assert.Equal(2u, build);
        Assert.Equal([8u, 9u], results.Select(result => result.Value));
    }

    private StoredResults Open(ulong cluster = 1) => new(storage, () => new(cluster));

    private void Add(LogIndex index, uint digest, uint build)
    {
        var results = Open();
        results.Add(new(index, digest), build);
        results.Flush();
    }
}
