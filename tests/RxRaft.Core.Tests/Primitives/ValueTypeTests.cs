namespace RxRaft.Tests;

/// <summary>Ids, terms, indexes, rounds and times: numbers with their own type.</summary>
public class ValueTypeTests
{
    /// <summary>Creates a value of each type from a number.</summary>
    private static readonly Func<ulong, object>[] Kinds =
    [
        number => new NodeId(number), number => T(number), number => Index(number), number => R(number), number => Time(number),
        number => new SessionId(number),
        number => new RequestId(new(1), number), number => new RequestId(new(number), 9 - number),      // ordered by session first
        number => At(1, number), number => At(number, 9 - number),                                      // ordered by term first: §3.6.1
    ];

    [Fact]
    public void Values_have_the_order_of_their_numbers() => Assert.All(Kinds, create =>
    {
        foreach (var (a, b) in new[] { (1ul, 2ul), (2ul, 1ul), (2ul, 2ul) })
        {
            dynamic first = create(a), second = create(b);

            Assert.Equal<bool[]>([a < b, a <= b, a > b, a >= b], [first < second, first <= second, first > second, first >= second]);
            Assert.Equal(a.CompareTo(b), Math.Sign((int)first.CompareTo(second)));
        }
    });

    [Fact]
    public void Min_and_max_do_not_depend_on_the_order_of_the_arguments()
    {
        Assert.Equal((Index(1), Index(1)), (LogIndex.Min(Index(1), Index(2)), LogIndex.Min(Index(2), Index(1))));
        Assert.Equal((Index(2), Index(2)), (LogIndex.Max(Index(1), Index(2)), LogIndex.Max(Index(2), Index(1))));
        Assert.Equal((Time(1), Time(1)), (MonotonicTime.Min(Time(1), Time(2)), MonotonicTime.Min(Time(2), Time(1))));
    }

    /// <summary>A node could otherwise vote again in an old term or overwrite an entry.</summary>
    [Fact]
    public void Overflow_throws_instead_of_starting_again_at_zero()
    {
        Assert.Throws<OverflowException>(() => T(ulong.MaxValue).Next);
        Assert.Throws<OverflowException>(() => R(ulong.MaxValue).Next);
        Assert.Throws<OverflowException>(() => Index(ulong.MaxValue).Next);
        Assert.Throws<OverflowException>(() => Index(ulong.MaxValue) + 1);
        Assert.Throws<OverflowException>(() => Index(1) + -1);
        Assert.Throws<OverflowException>(() => LogIndex.Zero.Previous);
    }

    [Fact]
    public void Missing_node_id_equals_no_node_id()
    {
        var (none, nodeZero) = (Option<NodeId>.None, Some(new NodeId(0)));

        Assert.Equal((false, false, true), (none.Is(new(0)), none.IsSameAs(nodeZero), none.IsSameAs(None)));
        Assert.Equal((true, false), (Some(S1).Is(S1), Some(S1).Is(S2)));
        Assert.Equal((true, false, false), (Some(S1).IsSameAs(S1), Some(S1).IsSameAs(S2), Some(S1).IsSameAs(None)));
    }

    [Fact]
    public void Session_id_holds_its_state_machine_and_its_index()
    {
        var id = SessionId.Create(machineNumber: 2, Index(17));

        Assert.Equal((2, Index(17), "M2:C17"), (id.MachineNumber, id.OpenedAt, id.ToString()));
    }
}
