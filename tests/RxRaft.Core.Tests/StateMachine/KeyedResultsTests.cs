using System.Buffers;
using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>§6.3: commands with the same idempotency key are applied once.</summary>
public class KeyedResultsTests
{
    private static readonly IdempotencyKey Key = new(7, Ms(100), MaxKeys: 2);

    /// <summary>The key was applied at the time 0.</summary>
    private readonly ReplicatedState<string> first =
        ReplicatedState.CreateInitial(TextStateMachine.Instance).Apply(CreateCommand(Key, after: 0)).Replica;

    [Theory]
    [InlineData(100, "a")]
    [InlineData(101, "aa")]
    public void Key_is_remembered_until_its_lifetime_has_elapsed(int elapsed, string expected) =>
        Assert.Equal(expected, first.Apply(CreateCommand(Key with { KnownTime = Ms(elapsed) }, elapsed)).Replica.State);

    [Theory]
    [InlineData(60, "a")]
    [InlineData(61, "aa")]
    public void Call_that_began_in_time_does_not_apply_a_forgotten_key_again(int callStart, string expected)
    {
        var retry = Key with { KnownTime = Ms(500), CallAge = Ms(500 - callStart) };

        var (replica, outcome) = first.Apply(CreateCommand(retry, after: 500));

        Assert.Equal(expected, replica.State);
        Assert.Equal(expected == "a", outcome.Case is RequestOutcome<RaftResult>.Rejected { Cause: RejectionCause.IdempotencyKeyExpired });
    }

    [Fact]
    public void Attempt_that_was_delayed_or_knew_an_old_time_is_not_applied_but_may_be_repeated()
    {
        var (replica, outcome) = first.Apply(CreateCommand(Key, after: 500));

        Assert.Equal("a", replica.State);
        Assert.IsType<RequestOutcome<RaftResult>.Unknown>(outcome.Case);
    }

    [Fact]
    public void Old_call_is_applied_while_no_key_has_been_forgotten() =>
        Assert.Equal("aa", first.Apply(CreateCommand(Key with { Hash = 8, CallAge = Ms(500) }, after: 100)).Replica.State);

    /// <summary>The second key is repeated until 192, and expires at 200. The third is repeated until 182, and expires at 210.</summary>
    [Fact]
    public void Latest_end_of_repetitions_counts_whichever_key_expires_last()
    {
        var third = first.Apply(CreateCommand(new(9, Ms(70), 3) { KnownTime = Ms(140) }, after: 140)).Replica;
        var second = new IdempotencyKey(8, Ms(20), 3) { KnownTime = Ms(190) };
        var replica = third.Apply(CreateCommand(second, after: 40)).Replica;

        Assert.Equal("aaa", replica.Apply(CreateCommand(second, after: 500)).Replica.State);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(200)]
    public void Snapshot_keeps_the_times_of_present_and_of_forgotten_keys(int snapshotTime)
    {
        var bytes = new ArrayBufferWriter<byte>();
        ReplicatedStateFormat.Write(TextStateMachine.Instance, first.Apply(CreateCommand(key: null, snapshotTime)).Replica, bytes);

        var restored = ReplicatedStateFormat.Read(TextStateMachine.Instance, bytes.WrittenMemory);

        Assert.Equal("aa", restored.Apply(CreateCommand(Key with { KnownTime = Ms(60) }, after: 500)).Replica.State);
    }

    [Fact]
    public void Keys_with_similar_hashes_do_not_take_quadratic_time()
    {
        var (table, clock) = (new KeyTable(KeyedResults.Empty), System.Diagnostics.Stopwatch.StartNew());
        for (var i = 0UL; i < 400_000; i++)
        {
            Assert.Null(table.Find(i));
            table.Add(new(i, Ms(1_000), 1), TimeSpan.Zero, featureLevel: 1, TextResults.Applied(null));
            Assert.True(clock.Elapsed < TimeSpan.FromSeconds(30));      // it takes 0.1 s
        }
    }

    /// <summary>The table grows, shrinks, and is often replaced by a copy. Many keys have the same tag in its index.</summary>
    [Fact]
    public void Table_finds_exactly_the_keys_that_have_not_expired()
    {
        var (random, table, model) = (new Random(1), new KeyTable(KeyedResults.Empty), new Dictionary<UInt128, TimeSpan>());
        var now = TimeSpan.Zero;
        for (var i = 0; i < 20_000; i++)
        {
            now += Ms(i / 5_000 % 2 == 0 ? 1 : 20);
            table.RemoveExpired(now);
            if (random.Next(500) == 0) table = new(table.ToImmutable());

            var hash = new UInt128((ulong)random.Next(100), (ulong)random.Next(50));
            var key = new IdempotencyKey(hash, Ms(random.Next(2) == 0 ? 700 : 3_000), 1);
            var isKnown = model.TryGetValue(key.Hash, out var end) && end >= now;
            Assert.Equal(isKnown, table.Find(key.Hash) is not null);
            if (isKnown) continue;

            table.Add(key, now, featureLevel: 1, TextResults.Applied($"{i}"));
            model[key.Hash] = now + key.Lifetime;
        }

        Assert.Equal(model.Values.Count(end => end >= now), table.Count);
    }

    [Fact]
    public void Two_continuations_of_one_state_do_not_see_each_others_keys()
    {
        var left = first.Apply(CreateCommand(Key with { Hash = 8 }, after: 1)).Replica;
        first.Apply(CreateCommand(Key with { Hash = 9 }, after: 1));

        Assert.Equal("aa", left.Apply(CreateCommand(Key with { Hash = 8 }, after: 1)).Replica.State);
        Assert.Equal(2, left.KeyedResults.Queues.Single().Count);
        Assert.Equal(8UL, left.KeyedResults.Queues.Single()[1].Lower);
    }

    private static Payload.Command CreateCommand(IdempotencyKey? key, int after) =>
        TextStateMachine.CreateCommand(SessionId.None, 1, "a") with { Key = key, TimeSincePrevious = Ms(after) };
}
