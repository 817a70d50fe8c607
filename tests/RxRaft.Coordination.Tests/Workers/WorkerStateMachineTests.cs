using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Member n is in process n, and in the group g. No lease falls silent by itself.</summary>
public sealed class WorkerStateMachineTests
{
    private readonly Dictionary<int, long> leases = [];
    private WorkerStateMachine machine = new(new(Groups: 1, MembersPerGroup: 8));
    private WorkerTable table = new();
    private ApplyContext context;
    private int partitions = 4;
    private long sequence;

    private GroupState Group => table.Groups["g"];

    [Theory]
    [InlineData(1), InlineData(7), InlineData(16), InlineData(61)]
    public void Shares_differ_by_at_most_one_and_only_the_share_of_the_changed_member_moves(int count)
    {
        partitions = count;
        var (random, members) = (new SeededRandom((ulong)count), new SortedSet<int> { 1 });
        Join(1);
        for (var step = 0; step < 100; step++)
        {
            var (member, before) = (2 + random.NextInt(7), table.Leases.LastToken);
            var expected = members.Contains(member) ? GetTokens(member).Count : count / (members.Count + 1);
            if (members.Add(member)) Join(member);
            else if (members.Remove(member)) Report(member, CreateMember(member) with { HasLeft = true });
            ReleaseAll();

            Assert.Equal(expected, members.Sum(each => GetTokens(each).Count(token => token > before)));
            Assert.Equal(count, members.Sum(each => GetTokens(each).Count));
            Assert.InRange(members.Max(each => GetTokens(each).Count) - members.Min(each => GetTokens(each).Count), 0, 1);
        }
    }

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6), InlineData(7), InlineData(8)]
    [Trait(Category.Name, Category.Slow)]
    public void Indexes_agree_with_the_members_after_any_commands_and_the_group_settles(ulong seed)
    {
        var random = new SeededRandom(seed);
        for (var step = 0; step < 2_000; step++)
        {
            partitions = random.NextBool(0.8) ? 9 : 5;
            ChangeAtRandom(random, member: 1 + random.NextInt(6));
            AssertIndexes();
        }

        partitions = 9;
        foreach (var member in leases.Keys.ToList()) Kill(member);
        Wait(seconds: 600);
        foreach (var member in new[] { 11, 12, 13 }) Join(member);
        ReleaseAll();
        foreach (var number in Enumerable.Range(0, 9)) ReportOn(number, report => report with { HasProgress = true });
        ReleaseAll();
        Assert.Equal([3, 3, 3], Group.Members.Values.Select(member => member.Owned.Count));
    }

    /// <remarks>The trees of two states share all nodes that a command has not changed, so new bytes measure its work.</remarks>
    [Fact]
    public void Command_costs_what_it_changes_and_not_what_its_group_has()
    {
        Assert.InRange(MeasureJoinAndLeave(members: 1_999, partitions: 4_096), 0, 3 * MeasureJoinAndLeave(members: 15, partitions: 32));

        long MeasureJoinAndLeave(int members, int partitions)
        {
            (machine, table, this.partitions) = (new(new()), new(), partitions);
            leases.Clear();
            Report(1, [.. Enumerable.Range(10, members).Select(CreateMember)]);
            Open(2);
            var before = GC.GetAllocatedBytesForCurrentThread();
            Join(2);
            Report(2, CreateMember(2) with { HasLeft = true });
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Theory]
    [InlineData(2, 3), InlineData(3, 2)]
    public void Work_of_a_dead_member_goes_to_one_that_has_outlasted_a_lease(int proven, int newcomer)
    {
        partitions = 1;
        Join(1);
        Join(proven);
        Wait(seconds: 1);
        Join(newcomer);

        Kill(1);

        Assert.Equal(GetKey(proven).Id, Group.Records[0].PreferredOwner);
    }

    [Fact]
    public void Number_of_partitions_is_forgotten_with_the_last_member_that_asks_for_it()
    {
        Join(1);
        Report(2, CreateMember(2) with { Partitions = 7 });
        Assert.Equal(1, Group.Votes[7].All);

        Kill(2);

        Assert.Equal([4], Group.Votes.Keys);
    }

    /// <remarks>KAFKA-12984: an outdated claim of a member must not count.</remarks>
    [Fact]
    public void Late_report_changes_nothing()
    {
        Join(1);
        var late = CreateReport(1, CreateMember(1) with { HasWork = false });
        Join(1);
        var before = table.Groups;

        Apply(late);

        Assert.Same(before, table.Groups);
    }

    [Fact]
    public void Process_can_change_neither_the_member_nor_the_partitions_of_another()
    {
        Join(1);
        Join(2);
        var revoked = Group.Records.Values.Select(record => record.Assignment!).First(one => one.Revocation is not null);
        var before = table.Groups;

        Apply(CreateReport(2) with { Partitions = Prelude.Array(CreatePartition(revoked) with { IsReleased = true }) });

        Assert.Single(Report(2, CreateMember(1) with { HasLeft = true }).Refusals);
        Assert.Same(before, table.Groups);
    }

    [Fact]
    public void Process_with_a_new_lease_keeps_its_partitions_with_tokens_of_the_new_term()
    {
        Join(1);
        context = new() { Term = new(6) };

        Open(1);
        Join(1);

        Assert.Equal([6_001, 6_002, 6_003, 6_004], GetTokens(1));
        Assert.Single(table.Leases.Entries);
    }

    [Fact]
    public void Restored_cluster_assigns_nothing_while_members_that_it_does_not_know_may_work()
    {
        table = machine.ApplyRestore(table, isClone: false, default);
        Wait(seconds: 0);
        Join(1);
        Assert.Empty(GetTokens(1));

        Wait(seconds: 10);

        Assert.Equal([1, 2, 3, 4], GetTokens(1));
    }

    [Fact]
    public void Process_does_not_see_the_partitions_that_it_had_in_the_backup_and_joins_when_they_have_expired()
    {
        Join(1);
        Assert.NotEmpty(ProcessView.Of(table, GetLease(1)).Members);

        table = machine.ApplyRestore(table, isClone: false, default);

        Assert.Empty(ProcessView.Of(table, GetLease(1)).Members);
        Open(1);
        Assert.Contains("a backup was restored", (string)Join(1).Problem);
        Wait(seconds: 1);
        Assert.True(Join(1).Problem.IsNone);
    }

    [Fact]
    public void Third_failure_moves_the_work_with_its_streak_and_the_rest_of_its_backoff()
    {
        partitions = 1;
        Join(1);
        Join(2);
        Fail(number: 0, failures: 1);
        Wait(seconds: 3);
        Fail(number: 0, failures: 2);
        Assert.Single(GetTokens(1));

        Fail(number: 0, failures: 3);
        Wait(seconds: 1);
        ReleaseAll();

        Assert.Equal((GetKey(2).Id, TimeSpan.Zero), (Group.Records[0].Owner, Group.Records[0].Failure!.Since));
        Assert.Equal(new(Failures: 3, TimeSpan.FromSeconds(3)), Group.Records[0].Assignment!.History);
    }

    [Theory]
    [InlineData(2), InlineData(3), InlineData(6), InlineData(7)]
    public void Failing_partition_reaches_each_member_once_before_it_fails_back(int members)
    {
        partitions = 20;
        foreach (var member in Enumerable.Range(1, members)) Join(member);
        ReleaseAll();

        foreach (var number in Enumerable.Range(0, partitions))
        {
            var owners = Enumerable.Range(3, members).Select(failures => FailAndMove(number, failures)).ToList();

            Assert.Equal((members, Group.Records[number].PreferredOwner), (owners.Distinct().Count(), owners[^1]));
        }
    }

    [Fact]
    public void Failback_delay_doubles_up_to_15_minutes_and_progress_at_the_preferred_owner_resets_it()
    {
        StartAtFallback();
        foreach (var minutes in new[] { 1, 2, 4, 8, 15, 15 })
        {
            Assert.Equal(minutes, CountMinutesAway());
            FailAndMove(number: 0, failures: 1);
        }

        CountMinutesAway();
        ReportOn(0, report => report with { HasProgress = true });
        Assert.Equal(Group.Records[0].PreferredOwner, FailAndMove(number: 0, failures: 2));
        FailAndMove(number: 0, failures: 3);
        Assert.Equal(1, CountMinutesAway());
    }

    [Theory]
    [InlineData(19, 1), InlineData(20, 0)]
    public void Handover_resets_the_crashes_only_after_a_run_as_long_as_the_fatal_one(int seconds, int crashes)
    {
        partitions = 1;
        Join(1);
        Join(2);
        Wait(seconds: 20 + 1);
        Kill(1);
        ReportOn(0, accepted => accepted);
        Wait(seconds);

        Report(2, CreateMember(2) with { HasWork = false });
        ReleaseAll();

        Assert.Equal(crashes, Group.Records[0].Crashes.Count);
    }

    [Fact]
    public void New_preferred_owner_resets_the_failback_delay()
    {
        StartAtFallback();
        CountMinutesAway();
        FailAndMove(number: 0, failures: 1);
        ReportOn(0, report => report with { HasProgress = true });
        Join(2);

        Report(1, CreateMember(1) with { HasLeft = true });

        Assert.Equal(1, CountMinutesAway());
    }

    [Fact]
    public void Work_at_a_fallback_continues_there_for_a_minute_when_its_preferred_owner_changes()
    {
        StartAtFallback();
        ReportOn(0, report => report with { HasProgress = true });
        Join(2);

        Report(1, CreateMember(1) with { HasLeft = true });

        Wait(seconds: 59);
        Assert.Single(GetTokens(3));
        Wait(seconds: 1);
        Assert.Empty(GetTokens(3));
    }

    [Fact]
    public void Fallback_that_becomes_the_preferred_owner_keeps_its_token_and_has_no_failback()
    {
        StartAtFallback();
        ReportOn(0, report => report with { HasProgress = true });
        var tokens = GetTokens(3);

        Report(1, CreateMember(1) with { HasLeft = true });

        Assert.Equal(tokens, GetTokens(3));
        Assert.True(Group.Records[0] is { Fallback: null, LeavesAt: null });
    }

    [Fact]
    public void Partition_that_is_stuck_at_every_member_moves_only_with_a_backoff()
    {
        StartAtFallback();

        ReportOn(0, report => report with { IsStuck = true });
        Wait(seconds: 9);
        Assert.Single(GetTokens(3));
        Wait(seconds: 1);
        Assert.Empty(GetTokens(3));
    }

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6), InlineData(7), InlineData(8)]
    [Trait(Category.Name, Category.Slow)]
    public void Whatever_one_partition_throws_all_others_have_the_same_owners(ulong seed)
    {
        var (faulty, sound) = (new WorkerStateMachineTests { partitions = 9 }, new WorkerStateMachineTests { partitions = 9 });
        var (random, stepsAway) = (new SeededRandom(seed), 0);
        for (var step = 0; step < 2_000; step++)
        {
            var (change, member) = (random.NextUInt64(), 1 + random.NextInt(6));
            faulty.ChangeAtRandom(new(change), member);
            sound.ChangeAtRandom(new(change), member);
            faulty.Fail(number: 0, failures: 1 + random.NextInt(5));
            faulty.ReportOn(0, report => report with { IsReleased = true });

            Assert.Equal(GetOwners(sound).Skip(1), GetOwners(faulty).Skip(1));
            if (GetOwners(sound).First() != GetOwners(faulty).First()) stepsAway++;
        }

        Assert.InRange(stepsAway, 500, 2_000);

        static IEnumerable<Guid?> GetOwners(WorkerStateMachineTests world) =>
            Enumerable.Range(0, 9).Select(number => world.table.Groups.GetValueOrDefault("g")?.GetRecord(number).Owner);
    }

    [Fact]
    public void Each_limit_refuses_only_the_member_that_exceeds_it()
    {
        machine = new(new(Groups: 2, MembersPerGroup: 2, Members: 3, Partitions: 6));

        Assert.Contains("maximum of 2 members: join", GetRefusal(CreateMember(1), CreateMember(2), CreateMember(3)));
        Assert.Contains("at most 256 bytes", GetRefusal(CreateIn("h", 4) with { Value = new('x', 257) }));
        Assert.Contains("more than 6 partitions", GetRefusal(CreateIn("h", 4) with { Partitions = 3 }, CreateIn("h", 5)));
        Assert.Contains("maximum of 2 groups", GetRefusal(CreateIn("i", 6)));
        Assert.Contains("maximum of 3 members in all groups", GetRefusal(CreateIn("h", 7)));

        string GetRefusal(params MemberReport[] members) => Assert.Single(Report(1, members).Refusals).Problem;

        MemberReport CreateIn(string group, int member) => new(GetKey(member) with { Group = group }, "", Partitions: 2, HasWork: true);
    }

    [Fact]
    public void Group_may_have_4096_partitions()
    {
        Assert.True(WorkerStateMachine.FindProblem("g", partitions: 4_096, value: "").IsNone);
        Assert.True(WorkerStateMachine.FindProblem("g", partitions: 4_097, value: "").IsSome);
    }

    [Fact]
    public void Member_that_adds_no_partitions_joins_although_their_limit_is_exceeded()
    {
        Join(1);
        machine = new(new(Groups: 1, MembersPerGroup: 8, Partitions: 2));

        Assert.Empty(Join(2).Refusals);
    }

    [Fact]
    public void Name_and_value_may_have_256_bytes()
    {
        var text = new string('ü', 128);

        Assert.Empty(Report(1, new MemberReport(GetKey(1) with { Group = text }, text, Partitions: 2, HasWork: true)).Refusals);

        Assert.Single(table.Groups[text].Members);
    }

    [Fact]
    public void Group_of_dead_members_is_forgotten_after_an_hour_and_leaves_nothing()
    {
        Join(1);
        Kill(1);
        Wait(seconds: 3_599);
        Assert.Single(table.Groups);

        Wait(seconds: 1);

        Assert.Equal((0, 0, 0, 0), (table.Groups.Count, table.Processes.Count, table.MemberCount, table.PartitionCount));
        Assert.Null(machine.GetNextTimer(table));
    }

    [Fact]
    public void Group_without_members_makes_room_for_a_new_one()
    {
        Join(1);
        Kill(1);

        Report(2, CreateMember(2) with { Member = GetKey(2) with { Group = "h" } });

        Assert.Equal(["h"], table.Groups.Keys);
        Assert.Empty(table.Reviews);
    }

    [Fact]
    public void Operators_see_members_and_owners()
    {
        partitions = 2;
        Join(1);
        Join(2);

        var rows = WorkerStateMachine.Instance.Describe(table, default(DateTimeOffset).AddSeconds(75))
            .SelectMany(table => table.Rows, (table, row) => string.Join(' ', [table.Title, .. row]));

        var (one, two) = ($"web-1/Shop/7 00:01:15 {GetLease(1)}", $"web-2/Shop/7 00:01:15 {GetLease(2)}");
        Assert.Equal(
            [
                $"members g w1 2 ready {one}", $"members g w2 0 ready {two}",
                $"owners g 0 w1 working 1 {one}", $"owners g 1 w1 stopping 2 {one}",
            ],
            rows);
    }

    private static MemberKey GetKey(int member) => new("g", new(member, 0, 0, new byte[8]));

    private static PartitionReport CreatePartition(Assignment assignment) => new("g", assignment.Number, assignment.Token);

    private LeaseId GetLease(int member) => new(GetKey(member).Id, leases[member]);

    private MemberReport CreateMember(int member) => new(GetKey(member), $"w{member}", partitions, HasWork: true);

    private WorkerCommand.Report CreateReport(int process, params MemberReport[] members) =>
        new(GetLease(process), ++sequence, Node: (ulong)process, new(members), Partitions: default);

    private List<long> GetTokens(int member) =>
        [.. Group.GetAssignments(table.Find(GetKey(member))!).Where(one => one.Revocation is null).Select(one => one.Token)];

    private void Open(int process)
    {
        leases[process] = ++sequence;
        Apply(machine.Wrap(new LeaseCommand.Open(GetLease(process), TimeSpan.FromSeconds(1), $"web-{process}/Shop/7", SeenToken: 0)));
    }

    private void Kill(int process)
    {
        if (leases.ContainsKey(process)) Apply(machine.Wrap(new LeaseCommand.Close(GetLease(process))));
        leases.Remove(process);
    }

    private WorkerResult Join(int member) => Report(member, CreateMember(member));

    private WorkerResult Report(int process, params MemberReport[] members)
    {
        if (!leases.ContainsKey(process)) Open(process);
        return Apply(CreateReport(process, members));
    }

    private void ReportOn(int number, Func<PartitionReport, PartitionReport> fill)
    {
        if (table.Groups.GetValueOrDefault("g")?.GetRecord(number) is not { Owner: { } owner, Assignment: { } assignment }) return;

        var process = leases.Keys.Single(one => GetKey(one).Id == Group.Members[owner].Holder);
        Apply(CreateReport(process) with { Partitions = Prelude.Array(fill(CreatePartition(assignment))) });
    }

    private void Fail(int number, int failures) => ReportOn(number, report => report with { Failures = failures, Error = "IOException" });

    /// <returns>The next owner.</returns>
    private Guid? FailAndMove(int number, int failures)
    {
        Fail(number, failures);
        ReleaseAll();
        return Group.Records[number].Owner;
    }

    /// <summary>The only partition has member 1 as its preferred owner, and has been passed on to member 3.</summary>
    private void StartAtFallback()
    {
        partitions = 1;
        Join(1);
        Join(3);
        FailAndMove(number: 0, failures: 3);
    }

    private int CountMinutesAway()
    {
        ReportOn(0, report => report with { HasProgress = true });
        var minutes = 0;
        for (; minutes < 60 && Group.Records[0].Owner != Group.Records[0].PreferredOwner; minutes++)
        {
            Wait(seconds: 60);
            ReleaseAll();
        }

        return minutes;
    }

    private void ReleaseAll()
    {
        foreach (var number in Group.Records.Keys) ReportOn(number, report => report with { IsReleased = true });
    }

    private void Wait(int seconds)
    {
        context = context with { ElapsedTime = context.ElapsedTime + TimeSpan.FromSeconds(seconds) };
        Apply(machine.Wrap(new LeaseCommand.Expire()));
        Apply(new WorkerCommand.Review());
    }

    private void ChangeAtRandom(SeededRandom random, int member)
    {
        var number = random.NextInt(9);
        Action[] changes =
        [
            () => Join(member),
            () => Join(member),
            () => Report(member, CreateMember(member) with { HasWork = random.NextBool(0.5), HasLeft = random.NextBool(0.3) }),
            () => Report(member, CreateMember(member) with { FailedCheck = random.NextBool(0.3) ? "database" : null }),
            () => Kill(random.NextBool(0.3) ? member : 0),
            () => Apply(new WorkerCommand.Drain((ulong)random.NextInt(20))),
            () => Wait(random.NextInt(30)),
            () => Fail(number, 1 + random.NextInt(4)),
            () => Fail(number, 1 + random.NextInt(4)),
            () => ReportOn(number, report => report with { HasProgress = true }),
            () => ReportOn(number, report => report with { IsStuck = random.NextBool(0.2) }),
            () => ReportOn(number, report => report with { IsReleased = true }),
            () => ReportOn(number, report => report with { IsReleased = true }),
        ];
        changes[random.NextInt(changes.Length)]();
    }

    private void AssertIndexes()
    {
        if (table.Groups.GetValueOrDefault("g") is not { } group) return;

        var records = Enumerable.Range(0, group.Partitions).Select(number => (Number: number, Record: group.GetRecord(number))).ToList();
        foreach (var (id, member) in group.Members)
        {
            Assert.Equal(Find(record => record.Owner == id), member.Owned);
            Assert.Equal(Find(record => record.Fallback == id), member.Guests);
            Assert.Equal(Find(record => record.PreferredOwner == id), member.Share.Select(place => place.Number).Order());
            Assert.Equal(member.Share.Count, table.Processes[member.Holder].Load);
            Assert.Equal(member.CanOwn, group.Receivers.Contains(new(member.Standing, member.Share.Count, id)));
            Assert.True(member.CanOwn || member.Share.Count + member.Guests.Count == 0);
        }

        Assert.Equal(Find(record => record.PreferredOwner is null), group.Free);
        Assert.Equal(Find(record => record.NextReview is not null), group.Reviews.Select(review => review.Number).Order());
        Assert.Equal(records.Sum(one => one.Record.Crashes.Count), group.Crashes.Count);
        Assert.True(group.Free.IsEmpty || group.Receivers.IsEmpty);
        Assert.Empty(Find(record => record.Owner != record.Target && record.Assignment?.Revocation is null && record.HeldUntil is null));
        Assert.Equal(group.Members.Values.Count(member => member.CanOwn), group.Receivers.Count);
        Assert.Equal(group.Members.Values.Sum(member => member.Share.Count), group.Donors.Sum(donor => donor.Count));
        Assert.Equal(group.Members.Values.Count(member => member.HasWork), group.Votes.Values.Sum(votes => votes.Working));
        Assert.Equal(group.Members.Values.Sum(member => member.Owned.Count), group.OwnedCount);
        Assert.Equal((group.Members.Count, group.Partitions), (table.MemberCount, table.PartitionCount));
        var ownReview = group.Reviews.Select(one => one.Time).Append(group.Members.IsEmpty ? group.KeptUntil : TimeSpan.MaxValue).Min();
        Assert.Equal(
            group.Members.Values.Select(member => member.NextReview).Append(ownReview).Where(time => time != TimeSpan.MaxValue).Order(),
            table.Reviews.Select(review => review.Time));

        IEnumerable<int> Find(Func<PartitionRecord, bool> holds) => records.Where(one => holds(one.Record)).Select(one => one.Number);
    }

    private TResult Apply<TResult>(ICommand<WorkerTable, TResult> command)
    {
        (table, var result) = machine.Apply(table, command, context);
        return result;
    }
}
