using System.Collections.Immutable;
using static RxRaft.Tests.DocumentedChanges;

namespace RxRaft.Tests;

/// <summary>Which states of two releases count as different.</summary>
public sealed class PortableDigestTests
{
    public enum InsertedSize { Tiny, Small }

    [Fact]
    public void Renamed_type_is_compared() => AssertCompared(new Total(95), same: new Sum(95), other: new Sum(105));

    [Fact]
    public void Renamed_member_is_compared() => AssertCompared(new Total(95), same: new Renamed(95), other: new Renamed(105));

    [Fact]
    public void Member_that_has_become_nullable_is_compared() =>
        AssertCompared(new Total(95), same: new InTransit(95, null), other: new InTransit(105, null));

    [Fact]
    public void New_member_is_left_out() => AssertCompared(new Total(95), same: new Noted(95, "default"), other: new Noted(105));

    [Fact]
    public void New_member_with_the_name_of_an_old_one_is_left_out_while_it_has_no_value()
    {
        var old = (new Noted(1, "a"), new Total(95));

        AssertCompared(old, same: (old.Item1, new Omitting(95)), other: (old.Item1, new Omitting(105)));
        AssertCompared(old, same: (old.Item1, new WithOption(95)), other: (old.Item1, new WithOption(105)));
    }

    [Fact]
    public void Values_that_have_changed_places_differ()
    {
        AssertCompared(new InTransit(1, 2), same: new InTransit(1, 2), other: new InTransit(2, 1));
        AssertCompared(ImmutableList.Create(1, 2), same: ImmutableList.Create(1, 2), other: ImmutableList.Create(2, 1));
    }

    [Fact]
    public void Cases_of_a_union_differ_also_without_members() =>
        AssertCompared<OneKind, TwoKinds>(new OneKind.Add(), same: new TwoKinds.Add(), other: new TwoKinds.Bonus(0));

    [Fact]
    public void Renamed_case_is_no_difference() => Assert.False(Differ<OneKind, Order>(new OneKind.Add(), new Order.Increase()));

    [Fact]
    public void Dropped_member_is_no_difference() => Assert.False(Differ(new Noted(95, "note"), new Ignoring(95)));

    [Fact]
    public void Renumbered_enum_is_no_difference() => Assert.False(Differ(OneSize.Small, InsertedSize.Small));

    [Fact]
    public void Renamed_type_that_had_the_name_of_a_case_is_compared() => AssertCompared<(OneKind, Add), (OneKind, Total)>(
        (new OneKind.Add(), new(95)), same: (new OneKind.Add(), new(95)), other: (new OneKind.Add(), new(105)));

    [Fact]
    public void Dropped_member_is_no_difference_although_a_new_type_has_its_name() =>
        Assert.False(Differ(new Noted(95, "note"), new Extended<Noted?>(95, null)));

    [Fact]
    public void New_struct_with_the_name_of_an_old_member_is_left_out_while_it_has_its_default()
    {
        var old = (new Extended<int>(1, 1), new Total(95));

        AssertCompared(old, same: (old.Item1, new Extended<decimal>(95, 0)), other: (old.Item1, new Extended<decimal>(105, 0)));
        Assert.False(Differ(old, (old.Item1, new Extended<Guid>(95, Guid.Empty))));
    }

    [Fact]
    public void One_of_two_collections_may_become_sorted()
    {
        var numbers = ImmutableHashSet.Create(1, 2, 3);

        Assert.False(Differ((numbers, numbers), (numbers, numbers.ToImmutableSortedSet())));
    }

    private static void AssertCompared<TOld, T>(TOld old, T same, T other)
    {
        Assert.False(Differ(old, same));
        Assert.True(Differ(old, other));
    }

    private static bool Differ<TOld, T>(TOld old, T current) => Copy(current).Contradicts((PartDigest)Copy(old).ComputeReplayDigest());

    private static StateCopy<T, int, int> Copy<T>(T state)
    {
        var release = new Constant<T>(state);
        return new(release, ReplicatedState.CreateInitial(release), maxVerifiedBytes: null);
    }

    private sealed record Add(long Count);

    private sealed record Extended<T>(long Count, T Extra);

    private sealed class Constant<T>(T value) : JsonStateMachine<T, int, int>
    {
        public override T InitialState => value;

        public override (T State, int Result) Apply(T state, int command, ApplyContext context) => (state, 0);
    }
}
