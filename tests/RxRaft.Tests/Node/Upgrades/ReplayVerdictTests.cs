using System.Collections.Immutable;
using System.Linq;
using System.Text.Json.Serialization;
using Google.Protobuf;
using static RxRaft.Protocol.DigestComparison;
using static RxRaft.Tests.ChangedTypes;

namespace RxRaft.Tests;

/// <summary>What a node concludes from its states before and after a restart, perhaps with another release.</summary>
public sealed class ReplayVerdictTests
{
    [Fact]
    public void Other_data_in_the_same_types_is_proof()
    {
        Assert.Equal(DifferentData, Compare(new Total(95), new Total(105)));
        Assert.Equal(DifferentData, Compare(new InTransit(1, 2), new InTransit(2, 1)));
        Assert.Equal(DifferentData, Compare(new InTransit(0, 2), new InTransit(null, 2)));
        Assert.Equal(DifferentData, Compare<TwoKinds[], TwoKinds[]>([new TwoKinds.Add()], [new TwoKinds.Bonus(0)]));
        Assert.Equal(DifferentData, CompareMessages(new Releases.Total { Count = 95 }, new Releases.Total { Count = 105 }));
    }

    [Fact]
    public void Other_order_of_a_list_is_noticed() =>
        Assert.Equal(DifferentData, Compare(ImmutableList.Create(1, 2), ImmutableList.Create(2, 1)));

    [Fact]
    public void Renamed_type_is_compared() => AssertCompared(new Total(95), same: new Sum(95), other: new Sum(105));

    [Fact]
    public void Renamed_member_is_compared() => AssertCompared(new Total(95), same: new Renamed(95), other: new Renamed(105));

    [Fact]
    public void Renamed_case_is_no_difference() => Assert.Equal(Same, Compare<OneKind, Order>(new OneKind.Add(), new Order.Increase()));

    [Fact]
    public void Case_of_a_union_counts_also_without_members() =>
        AssertCompared<OneKind, TwoKinds>(new OneKind.Add(), same: new TwoKinds.Add(), other: new TwoKinds.Bonus(0));

    [Fact]
    public void New_member_is_no_difference_while_it_is_null() =>
        AssertCompared(new Total(95), same: new Noted(95), other: new Noted(95, "default"));

    [Fact]
    public void States_are_comparable_only_if_their_contracts_are_equal()
    {
        var old = DigestOf(new Total(95));

        Assert.Equal((DifferentData, NotComparable), (DigestOf(new Sum(105)).CompareWith(old), DigestOf(new Noted(105)).CompareWith(old)));
        static StateMachineDigest DigestOf<T>(T state) => new Constant<T>(state, SystemTextJsonSerializer<T>.ForState()).Digest;
    }

    [Fact]
    public void Types_of_a_state_include_its_generic_cases() =>
        Assert.Contains(typeof(Noted), DeclaredPart.FindPossibleTypes(typeof(Outcome)));

    [Fact]
    public void Order_of_a_hash_collection_is_no_difference()
    {
        var names = Enumerable.Range(0, 20_000).Select(number => $"name {number}").ToImmutableHashSet();
        var sorted = names.ToImmutableSortedSet(StringComparer.Ordinal);

        AssertCompared(names, same: sorted, other: sorted.Remove("name 7"));
    }

    [Fact]
    public void Text_that_is_longer_than_the_buffer_is_compared()
    {
        var text = new string('x', 1 << 20);

        AssertCompared(new Noted(1, text), same: new Omitting(1, text), other: new Omitting(1, text + "x"));
    }

    [Fact]
    public void New_protobuf_field_and_the_order_of_a_map_are_no_difference()
    {
        var old = new Releases.Accounts { Balances = { ["a"] = 1, ["b"] = 2 } };

        Assert.Equal(Same, CompareMessages(old, new Releases.Limited { Balances = { ["b"] = 2, ["a"] = 1 } }));
        Assert.Equal(DifferentData, CompareMessages(old, new Releases.Limited { Balances = { ["b"] = 3, ["a"] = 1 } }));
    }

    private static void AssertCompared<TOld, T>(TOld old, T same, T other) =>
        Assert.Equal((Same, DifferentData), (Compare(old, same), Compare(old, other)));

    private static DigestComparison Compare<TOld, T>(TOld old, T current) => Compare(
        new Constant<TOld>(old, SystemTextJsonSerializer<TOld>.ForState()),
        new Constant<T>(current, SystemTextJsonSerializer<T>.ForState()));

    private static DigestComparison CompareMessages<TOld, T>(TOld old, T current)
        where TOld : IMessage<TOld>, new() where T : IMessage<T>, new() =>
        Compare(new Constant<TOld>(old, new ProtobufSerializer<TOld>()), new Constant<T>(current, new ProtobufSerializer<T>()));

    /// <remarks>It ignores the contracts, as if each new member and case had a higher level.</remarks>
    private static DigestComparison Compare<TOld, T>(Constant<TOld> old, Constant<T> current) =>
        (current.Digest with { Contract = 0 }).CompareWith(old.Digest with { Contract = 0 });

    [JsonDerivedType(typeof(Done<Noted>), "done")]
    private abstract record Outcome;

    private sealed record Done<T>(T Value) : Outcome;

    private sealed class Constant<T>(T initial, ISerializer<T> states) : PlainStateMachine<T, int, int>
    {
        public override T InitialState => initial;

        public override ISerializer<T> StateFormat => states;

        public override (T State, int Result) Apply(T state, int command, ApplyContext context) => (state, 0);

        public StateMachineDigest Digest =>
            (StateMachineDigest)new StateCopy<T>(this, ReplicatedState.CreateInitial(this), maxVerifiedBytes: null).ComputeDigest();
    }
}
