using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>Which command a timer's entry applies. A list stands for the order that a hash collection has in one process.</summary>
public sealed class DueTimerCommandTests
{
    private static readonly Clockwork Machine = new();

    [Theory]
    [InlineData("a b c")]
    [InlineData("b a c")]
    [InlineData("c a b")]
    public void Timer_of_the_leader_fires_in_any_order_of_equal_deadlines(string order) => Assert.Equal("b", Find(order, expected: "b"));

    [Theory]
    [InlineData("a c")]
    [InlineData("c a")]
    public void Cancelled_timer_is_skipped_in_any_order_of_equal_deadlines(string order) => Assert.Null(Find(order, expected: "b"));

    [Fact]
    public void Single_timer_replaces_the_expected_one() => Assert.Equal("a", Find("a", expected: "b"));

    [Fact]
    public void Timer_that_another_one_would_set_does_not_fire_before_that() => Assert.Null(Find("a>b c", expected: "b"));

    [Fact]
    public void Timer_that_never_leaves_its_deadline_ends_the_search() => Assert.Null(Find("+", expected: "b"));

    private static string? Find(string order, string expected)
    {
        var decision = new DueTimerCommand<Alarms>(Machine, TimerKind.ElapsedTime, default);
        var bytes = decision.Find(new([.. order.Split()]), Machine.CommandSerializer.ToBytes(new Ring(expected)));
        return bytes is { } found ? ((Ring)Machine.CommandSerializer.Deserialize(found)).Name : null;
    }

    private sealed record Alarms(ImmutableList<string> Names);

    /// <summary>The timer <c>a&gt;b</c> sets the timer <c>b</c>, and one that begins with a plus sets a longer one.</summary>
    [RaftCommand("ring")]
    private sealed record Ring(string Name) : ICommand<Alarms, bool>
    {
        public (Alarms, bool) Apply(Alarms alarms, ApplyContext context)
        {
            var next = Name.StartsWith('+') ? [Name + "+"] : Name.Split('>').Skip(1);
            return (new(alarms.Names.Remove(Name).AddRange(next)), true);
        }
    }

    private sealed class Clockwork : RaftStateMachine<Alarms>
    {
        public override Alarms InitialState => new([]);

        public override RaftTimer<Alarms>? GetNextTimer(Alarms state) =>
            state.Names is [var first, ..] ? At(TimeSpan.Zero, new Ring(first)) : null;
    }
}
