using System.Collections.Generic;
using System.Linq;
using RxRaft.Testing;

namespace RxRaft.Hosting;

public sealed class WorkerStateMachineTests
{
    private static readonly WorkerStateMachine Machine = new(maxMembers: 8, maxGroups: 1);

    private WorkerTable table = Machine.InitialState;
    private int partitions = 4;
    private long sequence;

    [Theory]
    [InlineData(1), InlineData(7), InlineData(16), InlineData(61)]
    public void Shares_differ_by_at_most_one_and_only_the_share_of_the_changed_member_moves(int count)
    {
        partitions = count;
        var (random, members) = (new SeededRandom((ulong)count), new SortedSet<int> { 0 });
        Start(0);
        for (var step = 0; step < 100; step++)
        {
            var (member, before) = (1 + random.NextInt(7), table.Leases.LastToken);
            var expected = members.Contains(member) ? GetTokens(member).Count : count / (members.Count + 1);
            if (members.Add(member)) Start(member);
            else if (members.Remove(member)) Apply(new WorkerCommand.Leave(GetKey(member)));
            foreach (var each in members) Apply(CreateReport(each));

            Assert.Equal(expected, members.Sum(each => GetTokens(each).AsEnumerable().Count(token => token > before)));
            Assert.Equal(count, members.Sum(each => GetTokens(each).Count));
            Assert.InRange(members.Max(each => GetTokens(each).Count) - members.Min(each => GetTokens(each).Count), 0, 1);
        }
    }

    /// <remarks>KAFKA-12984: an outdated claim of a member must not count.</remarks>
    [Fact]
    public void Late_commands_of_a_member_change_nothing()
    {
        Start(1);
        Start(2);
        var late = CreateReport(1) with { HasWork = false };
        Apply(CreateJoin(1, attempt: 2));
        Apply(CreateReport(1));
        var before = table.Groups;

        Apply(late);
        Apply(CreateJoin(1));

        Assert.Same(before, table.Groups);
    }

    /// <remarks>CURATOR-45: a request whose answer was lost must not block the others.</remarks>
    [Fact]
    public void Join_that_its_member_has_given_up_takes_nothing()
    {
        Start(1);

        Apply(CreateJoin(2));

        Assert.Empty(CreateReport(1).Released);
    }

    [Fact]
    public void Tokens_jump_with_the_term_and_a_cluster_below_a_seen_token_refuses_that_member()
    {
        Start(1);

        Assert.Contains("MinTerm", (string)Apply(CreateJoin(1, attempt: 2) with { SeenToken = 5_500 }).Problem);
        Apply(CreateJoin(1, attempt: 3), new() { Term = new(6) });

        Assert.Equal([6_001, 6_002, 6_003, 6_004], GetTokens(1).ToList());
    }

    [Fact]
    public void Wrong_token_of_one_member_keeps_no_other_from_its_partitions()
    {
        Apply(CreateJoin(2) with { SeenToken = long.MaxValue });

        Start(1);

        Assert.Equal([1, 2, 3, 4], GetTokens(1).ToList());
    }

    [Fact]
    public void Restored_cluster_renews_no_earlier_lease()
    {
        Start(1);

        Assert.False(Machine.ApplyRestore(table, isClone: false, default).Leases.CanRenew(CreateJoin(1).Lease, token: 0));
    }

    [Fact]
    public void Restored_cluster_assigns_nothing_while_members_that_it_does_not_know_may_work()
    {
        table = Machine.ApplyRestore(table, isClone: false, default);
        Apply(Machine.Wrap(new LeaseCommand.Expire()));
        Apply(CreateJoin(1) with { Lifetime = TimeSpan.FromMinutes(1) });
        Apply(CreateReport(1));
        Assert.Empty(GetTokens(1));

        Apply(Machine.Wrap(new LeaseCommand.Expire()), new() { ElapsedTime = TimeSpan.FromSeconds(10) });

        Assert.Equal([1, 2, 3, 4], GetTokens(1).ToList());
    }

    [Fact]
    public void Member_does_not_see_the_partitions_that_it_had_in_the_backup()
    {
        Start(1);

        Assert.NotEmpty(MemberView.Of(table, GetKey(1)).Assignments);
        Assert.Empty(MemberView.Of(Machine.ApplyRestore(table, isClone: false, default), GetKey(1)).Assignments);
    }

    [Fact]
    public void State_is_bounded_and_forgets_empty_groups()
    {
        for (var member = 0; member < 8; member++) Start(member);

        Assert.Contains("maximum of 8 members", (string)Apply(CreateJoin(8)).Problem);
        Assert.Contains("maximum of 1 groups", (string)Apply(CreateJoin(8) with { Member = new("h", Guid.Empty) }).Problem);
        Assert.Contains("at most 256 bytes", (string)Apply(CreateJoin(8) with { Value = new('x', 257) }).Problem);
        Apply(Machine.Wrap(new LeaseCommand.Expire()), new() { ElapsedTime = TimeSpan.FromSeconds(1) });
        Apply(new WorkerCommand.Review(), new() { ElapsedTime = TimeSpan.FromHours(1) + TimeSpan.FromSeconds(1) });
        Assert.Equal((0, 0, 0), (table.Groups.Count, table.Leases.Entries.Count, table.Loads.Count));
        Assert.True(Machine.GetNextTimer(table).IsNone);
    }

    [Fact]
    public void Group_without_members_makes_room_for_a_new_one()
    {
        Start(1);
        Apply(Machine.Wrap(new LeaseCommand.Expire()), new() { ElapsedTime = TimeSpan.FromSeconds(1) });

        Apply(CreateJoin(2) with { Member = new("h", Guid.Empty) });

        Assert.Equal(["h"], table.Groups.Keys);
    }

    [Fact]
    public void Member_that_joins_twice_without_a_report_keeps_only_the_partitions_on_which_work_runs()
    {
        Start(1);

        Apply(CreateJoin(1, attempt: 2));
        Assert.Equal(4, GetTokens(1).Count);
        Apply(CreateJoin(1, attempt: 3) with { Running = Prelude.Array(2) });

        Assert.Equal([(2, true)], table.Find(GetKey(1))!.Assignments.Select(one => (one.Number, one.IsRevoked)));
    }

    [Fact]
    public void Operators_see_members_and_owners()
    {
        partitions = 2;
        Start(1);
        Start(2);

        var rows = WorkersPart.Instance.Describe(table, default(DateTimeOffset).AddSeconds(75))
            .SelectMany(part => part.Rows, (part, row) => string.Join(' ', [part.Title, .. row]));

        var (one, two) = ($"web-1/Shop/7 00:01:15 {GetKey(1).Id}/1", $"web-2/Shop/7 00:01:15 {GetKey(2).Id}/1");
        Assert.Equal(
            [
                $"members g w1 2 ready {one}", $"members g w2 0 ready {two}",
                $"owners g 0 w1 working 1 {one}", $"owners g 1 w1 stopping 2 {one}",
            ],
            rows);
    }

    private static MemberKey GetKey(int member) => new("g", new(member, 0, 0, new byte[8]));

    private WorkerCommand.Join CreateJoin(int member, long attempt = 1) =>
        new(GetKey(member), $"w{member}", partitions, new(GetKey(member).Id, attempt), TimeSpan.FromSeconds(1), SeenToken: 0)
        {
            Process = $"web-{member}/Shop/7",
        };

    private WorkerCommand.Report CreateReport(int member) => new(GetKey(member), ++sequence, true, GetTokens(member, areRevoked: true));

    private Arr<long> GetTokens(int member, bool areRevoked = false) =>
        new(table.Find(GetKey(member))!.Assignments.Where(one => one.IsRevoked == areRevoked).Select(one => one.Token));

    private void Start(int member)
    {
        Apply(CreateJoin(member));
        Apply(CreateReport(member));
    }

    private WorkerResult Apply(WorkerCommand command, ApplyContext context = default)
    {
        (table, var result) = Machine.Apply(table, command, context);
        return result;
    }
}
