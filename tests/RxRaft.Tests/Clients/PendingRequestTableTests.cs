using System.Linq;
using System.Threading;

namespace RxRaft.Tests;

/// <summary>Each request is removed at most once, also when several requests share a bucket.</summary>
public sealed class PendingRequestTableTests
{
    private const int BucketCount = PendingRequestTable.BucketCount;        // sequence numbers that differ by this share a bucket

    private readonly PendingRequestTable table = new();

    [Theory]
    [InlineData(0), InlineData(1), InlineData(2)]
    public void Request_is_removed_without_the_others_in_its_bucket(int removed)
    {
        TestRequest[] requests = [new(1), new(1 + BucketCount), new(1 + (2 * BucketCount))];
        foreach (var request in requests) Assert.True(table.TryAdd(request));

        Assert.Same(requests[removed], table.Remove<IPendingRequest>(requests[removed].Request));
        Assert.Null(table.Remove<IPendingRequest>(requests[removed].Request));
        Assert.Null(requests[removed].Next);            // the removed request does not keep the others in memory

        foreach (var other in requests.Where(request => request != requests[removed]))
            Assert.Same(other, table.Remove<IPendingRequest>(other.Request));
    }

    [Fact]
    public void Second_request_with_the_same_id_is_rejected_anywhere_in_the_bucket()
    {
        foreach (var sequence in new long[] { 1, 1 + BucketCount, 1 + (2 * BucketCount) })
            Assert.True(table.TryAdd(new TestRequest(sequence)));

        foreach (var sequence in new long[] { 1, 1 + BucketCount, 1 + (2 * BucketCount) })
            Assert.False(table.TryAdd(new TestRequest(sequence)));

        Assert.Equal(3, table.RemoveAll().Count());
    }

    [Fact]
    public void Same_sequence_number_in_another_session_is_another_request()
    {
        var (request, other) = (new TestRequest(1, session: 7), new TestRequest(1, session: 7 + BucketCount));

        Assert.True(table.TryAdd(request));
        Assert.Null(table.Remove<IPendingRequest>(other.Request));
        Assert.True(table.TryAdd(other));

        Assert.Same(request, table.Remove<IPendingRequest>(request.Request));
        Assert.Same(other, table.Remove<IPendingRequest>(other.Request));
    }

    [Fact]
    public void Request_of_another_type_is_not_removed()
    {
        var request = new TestRequest(1);
        table.TryAdd(request);

        Assert.Null(table.Remove<IPendingRead<string>>(request.Request));

        Assert.Same(request, table.Remove<TestRequest>(request.Request));
    }

    [Fact]
    public void Removing_all_requests_empties_every_bucket()
    {
        var requests = Enumerable.Range(0, 2 * BucketCount).Select(sequence => new TestRequest(sequence)).ToList();
        foreach (var request in requests) table.TryAdd(request);

        Assert.Equal(
            requests.Select(request => request.Request).ToHashSet(), table.RemoveAll().Select(request => request.Request).ToHashSet());

        Assert.Empty(table.RemoveAll());
    }

    /// <remarks>Two threads add and two remove, in four buckets.</remarks>
    [Fact]
    public void Each_request_is_removed_once_when_threads_add_and_remove_concurrently()
    {
        const int CountPerThread = 1_000_000;
        var sequences = Enumerable.Range(0, CountPerThread).Select(i => (long)((i % 4) + (i / 4 % 8 * BucketCount))).ToArray();
        long added = 0, removed = 0;

        Thread[] threads = [new(Add), new(Remove), new(Add), new(Remove)];
        foreach (var thread in threads) thread.Start();
        foreach (var thread in threads) thread.Join();

        Assert.Equal(added, removed + table.RemoveAll().Count());
        Assert.True(added >= 32, $"only {added} requests were added");          // there are 32 different requests

        void Add() => CountSuccesses(ref added, sequence => table.TryAdd(new TestRequest(sequence)));

        void Remove() => CountSuccesses(ref removed, sequence => table.Remove<TestRequest>(new TestRequest(sequence).Request) is not null);

        void CountSuccesses(ref long count, Func<long, bool> operation) => Interlocked.Add(ref count, sequences.Count(operation));
    }

    private sealed class TestRequest(long sequence, long session = 7) : IPendingRequest
    {
        public RequestId Request { get; } = new(new SessionId((ulong)session), (ulong)sequence);
        public IPendingRequest? Next { get; set; }
    }
}
