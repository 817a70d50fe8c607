using System.Collections.Immutable;
using System.Linq;
using System.Runtime.CompilerServices;
using System.Text.Json;
using CsCheck;

namespace RxRaft.Tests;

/// <summary>What a snapshot preserves does not depend on its size.</summary>
public sealed class SnapshotSizeTests
{
    private const int MiB = 1 << 20;

    private static readonly string Page = new('x', 1_000);

    [Fact]
    public void Text_that_is_cut_within_a_character_survives_a_restart()
    {
        var cluster = new RestartableNode();
        var stateMachine = new DelegateStateMachine<ImmutableHashSet<string>, string>(() => [], (slugs, title) => slugs.Add(title[..8]));
        cluster.Await(cluster.Start(stateMachine).ProposeAsync("Launch \U0001F680 day"));
        cluster.TakeSnapshot();

        Assert.Equal("Launch \uD83D", cluster.Start(stateMachine).LatestState.State.Single());
    }

    [Fact]
    public void Every_text_and_character_is_restored_as_a_key_and_as_a_value()
    {
        var serializer = SystemTextJsonSerializer<(ImmutableDictionary<string, char>, ImmutableDictionary<char, string>)>.ForState();
        Gen.String[Gen.Char["D83\"\uD83D\uDE80\uFFFF\uFFFD"], 1, 8].Sample(text =>
        {
            var state =
                (ImmutableDictionary<string, char>.Empty.Add(text, text[0]), ImmutableDictionary<char, string>.Empty.Add(text[0], text));
            var copy = serializer.Deserialize(serializer.ToBytes(state));
            return copy.Item1[text] == text[0] && copy.Item2[text[0]] == text;
        });
    }

    [Fact]
    public void Loss_is_found_in_a_state_that_takes_a_quarter_of_the_memory() => Assert.Matches(
        "state.Item2 is read back with another value",
        Verify((Enumerable.Repeat(Page, 1_000).ToImmutableList(), (object)1), memoryBytes: 8 * MiB));

    [Fact]
    public void State_whose_copy_does_not_fit_is_refused_with_the_remedy() => Assert.Matches(
        "a copy needs about 3 MiB, more than a third of the 8 MiB of memory; add memory, or set Snapshots:MaxVerifiedBytes",
        Verify(Enumerable.Repeat(Page, 2_000).ToImmutableList(), memoryBytes: 8 * MiB));

    [Fact]
    public void Large_dictionary_is_verified_without_memory_for_a_copy() =>
        Assert.Null(Verify(Enumerable.Range(0, 4_000).ToImmutableDictionary(key => key, _ => Page), memoryBytes: 8 * MiB));

    [Fact]
    public void Estimate_of_a_copy_is_near_its_memory()
    {
        var builder = ImmutableSortedDictionary.CreateBuilder<int, Tuple<string, long>>();
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var key = 0; key < 10_000; key++) builder.Add(key, new(new('x', key % 40), key));
        double memory = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.InRange(ValueDigest.Inspect(builder.ToImmutable(), "state").Size.Whole / memory, 0.8, 1.25);
    }

    [Theory, InlineData("7"), InlineData("""{"name":"customer-17","city":"Rome","age":40,"tags":[1,2,3]}""")]
    public void Estimate_of_JSON_elements_is_near_their_memory(string json)
    {
        var elements = new JsonElement[1_000];
        _ = JsonSerializer.Deserialize<JsonElement>(json);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < elements.Length; i++) elements[i] = JsonSerializer.Deserialize<JsonElement>(json);
        double memory = GC.GetAllocatedBytesForCurrentThread() - before + elements.Length * Unsafe.SizeOf<JsonElement>();

        Assert.InRange(ValueDigest.Inspect(elements, "state").Size.Whole / memory, 0.8, 1.25);
    }

    [Fact]
    public void Estimate_of_nullable_numbers_includes_their_flags() =>
        Assert.InRange(ValueDigest.Inspect(Enumerable.Repeat<double?>(1, 1_000).ToImmutableArray(), "state").Size.Whole, 16_000, 16_100);

    private static string? Verify<T>(T state, long memoryBytes)
    {
        var stateMachine = new DelegateStateMachine<T, int>(() => state, (same, _) => same);
        var policy = SnapshotPolicy.Default.FitInto(memoryBytes);
        var verifier = new SnapshotVerifier<T>(stateMachine, policy.MaxVerifiedBytes, memoryBytes);
        return Xunit.Record.Exception(() => verifier.VerifyInMemory(ReplicatedState.CreateInitial(stateMachine)))?.Message;
    }
}
