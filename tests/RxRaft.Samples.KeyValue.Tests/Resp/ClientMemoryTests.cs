using System.Collections.Generic;

namespace RxRaft.Samples.KeyValue;

public sealed class ClientMemoryTests
{
    private const int MiB = 1 << 20;

    private readonly ClientMemory memory = new(10 * MiB);
    private readonly List<string> evicted = [];

    [Fact]
    public void Oldest_clients_are_evicted_even_if_they_are_small_or_still_trickle()
    {
        var first = Connect("first", 1 * MiB);
        Connect("second", 2 * MiB);
        Connect("third", 3 * MiB);
        first.Hold(2 * MiB);

        Connect("large", 7 * MiB);
        first.Hold(3 * MiB);

        Assert.Equal(["first", "second"], evicted);
        Assert.Equal((10 * MiB, 2), (memory.UsedBytes, memory.EvictedClients));
    }

    [Fact]
    public void Client_that_completes_a_request_becomes_the_youngest()
    {
        var busy = Connect("busy", 5 * MiB);
        Connect("stalled", 5 * MiB);

        busy.Release();
        busy.Hold(6 * MiB);

        Assert.Equal(["stalled"], evicted);
    }

    [Fact]
    public void Client_that_alone_exceeds_the_limit_evicts_no_other()
    {
        Connect("other", MiB);
        Connect("huge", 11 * MiB);

        Assert.Equal(["huge"], evicted);
        Assert.Equal(MiB, memory.UsedBytes);
    }

    [Fact]
    public void Client_with_ordinary_requests_is_never_evicted()
    {
        Connect("ordinary", ClientMemory.UncountedBytes);
        Connect("large", 10 * MiB);

        Assert.Empty(evicted);
    }

    [Fact]
    public void Other_clients_wait_until_an_evicted_one_has_freed_its_memory()
    {
        var (stalled, other) = (Connect("stalled", 6 * MiB), Connect("other", 6 * MiB));
        Assert.Equal((false, true), (stalled.MustWait, other.MustWait));

        stalled.Close();

        Assert.False(other.MustWait);
    }

    private ClientMemory.Account Connect(string name, long bytes)
    {
        var account = new ClientMemory.Account(memory, () => evicted.Add(name));
        account.Hold(bytes);
        return account;
    }
}
