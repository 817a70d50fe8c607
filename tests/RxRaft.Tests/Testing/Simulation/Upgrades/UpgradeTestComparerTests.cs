using System.Collections.Generic;
using System.Collections.Immutable;

namespace RxRaft.Tests;

/// <summary>An upgrade test notices another comparer, although no recorded command shows a difference.</summary>
public sealed class UpgradeTestComparerTests : RecordingTestBase
{
    private static readonly StringComparer Ordinal = StringComparer.Ordinal, IgnoreCase = StringComparer.OrdinalIgnoreCase;

    [Fact]
    public void Dictionary_that_begins_to_ignore_case_is_named()
    {
        Release(Keeping(new Users(ImmutableDictionary.Create<string, int>(Ordinal))));

        AssertUnsafe(
            Keeping(new Users(ImmutableDictionary.Create<string, int>(IgnoreCase))),
            "InitialState has changed: state.ByName has the comparer OrdinalIgnoreCase.*make the change in UpgradeState for level 2");
    }

    [Fact]
    public void Set_that_stops_ignoring_case_is_named()
    {
        Release(Keeping(ImmutableList.Create(ImmutableSortedSet.Create<string>(IgnoreCase))));

        AssertUnsafe(
            Keeping(ImmutableList.Create(ImmutableSortedSet.Create<string>(Ordinal))),
            @"InitialState has changed: state\[] was recorded with the comparer OrdinalIgnoreCase");
    }

    [Fact]
    public void Comparer_that_a_constructor_sets_is_noticed()
    {
        Release(Keeping(new Users(ImmutableDictionary<string, int>.Empty)));

        AssertUnsafe(Keeping(new CaselessUsers([])), "InitialState has changed: state.ByName has the comparer OrdinalIgnoreCase");
    }

    [Fact]
    public void Comparer_that_a_command_sets_is_noticed()
    {
        Release(Keeping(new Users(ImmutableDictionary<string, int>.Empty)));

        AssertUnsafe(
            Define(new Users(ImmutableDictionary<string, int>.Empty), new IgnoreCases()),
            "after the last command: state.ByName has the comparer OrdinalIgnoreCase");
    }

    [Fact]
    public void Ordinal_comparer_is_the_default_one()
    {
        Release(Keeping(ImmutableHashSet<string>.Empty));

        Release(Keeping(ImmutableHashSet.Create<string>(Ordinal)));
    }

    [Fact]
    public void Other_class_with_the_same_comparer_passes()
    {
        Release(Keeping<IReadOnlyDictionary<string, int>>(ImmutableDictionary.Create<string, int>(IgnoreCase)));

        Release(Keeping<IReadOnlyDictionary<string, int>>(ImmutableSortedDictionary.Create<string, int>(IgnoreCase)));
    }

    [Fact]
    public void Comparer_may_change_in_an_upgrade()
    {
        var initial = new Users(ImmutableDictionary<string, int>.Empty);
        Release(Keeping(initial));

        Release(Define(new SecondRelease(initial) { Upgrade = users => new(users.ByName.WithComparers(IgnoreCase)) }, new Keep<Users>()));
    }

    private static Workload<TState> Keeping<TState>(TState initial) => Define(initial, new Keep<TState>());

    private sealed record Users(ImmutableDictionary<string, int> ByName);

    private sealed record CaselessUsers(ImmutableDictionary<string, int> ByName)
    {
        public ImmutableDictionary<string, int> ByName { get; } = ByName.WithComparers(IgnoreCase);
    }

    private sealed class SecondRelease(Users initial) : Program<Users>(initial, typeof(Keep<Users>))
    {
        public override int MaxFeatureLevel => 2;
    }

    [RaftCommand("keep")]
    private sealed record Keep<TState> : ICommand<TState, bool>
    {
        public (TState, bool) Apply(TState state, ApplyContext context) => (state, true);
    }

    [RaftCommand("keep")]
    private sealed record IgnoreCases : ICommand<Users, bool>
    {
        public (Users, bool) Apply(Users state, ApplyContext context) => (new(state.ByName.WithComparers(IgnoreCase)), true);
    }
}
