using System.Linq;

namespace RxRaft.Coordination;

/// <summary>The table and the watch of the leader, with a lifetime of 10 s.</summary>
public sealed class LeaseTests
{
    /// <summary>The first token in term 1.</summary>
    private const long Token = 1_001;

    private static readonly LeaseId Id = new(Guid.Empty, 1), Claim = new(Guid.Empty, 2);
    private static readonly LeaseCommand.Open Opening = new(Id, Seconds(10), "web-1/Shop/7", SeenToken: 0);
    private static readonly LeaseCommand.Renew Renewal = new(Id, KnownToken: 0, Released: default, SeenToken: 0);
    private static readonly LeaseTable Opened = Apply(new(), Opening, index: 1);
    private static readonly LeaseTable Held = Opened.Attach(Claim, Id, issuesToken: true, default);
    private static readonly LeaseWatch Watch = new(new(1), RenewalsPerLifetime: 3);

    [Fact]
    public void Leader_renews_in_memory_only_after_a_command_for_the_lease_in_its_term()
    {
        var next = Watch with { Term = new(2) };

        Assert.Equal(LeaseResult.Done, Watch.Renew(Opened, Renewal, Seconds(1)).Result);
        Assert.Null(next.Renew(Opened, Renewal, Seconds(1)).Result);
        Assert.Equal(LeaseResult.Done, next.Renew(Apply(Opened, Renewal, index: 2, term: 2), Renewal, Seconds(1)).Result);
    }

    [Fact]
    public void Leader_that_is_behind_the_holder_does_not_answer_from_memory() =>
        Assert.Null(Watch.Renew(Opened, Renewal with { KnownToken = Token }, Seconds(1)).Result);

    /// <remarks>etcd #14758: a renewal succeeded while the lease was being revoked.</remarks>
    [Fact]
    public void Leader_keeps_its_promise_and_makes_no_more_once_it_has_proposed_a_deadline()
    {
        var heard = Watch.Renew(Opened, Renewal, Seconds(1)).Watch;
        Assert.Empty(heard.FindSilent(Opened, Seconds(4.9)).Silent);

        var (watch, silent) = heard.FindSilent(Opened, Seconds(5));

        Assert.Equal([new(Id, Version: 1, Remaining: Seconds(6))], silent);
        Assert.Null(watch.Renew(Opened, Renewal, Seconds(5)).Result);
        Assert.Equal(LeaseResult.Done, watch.Renew(Apply(Opened, Renewal, index: 2), Renewal, Seconds(6)).Result);
    }

    [Fact]
    public void Stall_of_the_leader_is_not_the_silence_of_a_holder()
    {
        var heard = Watch.Renew(Opened, Renewal, Seconds(1)).Watch;

        var resumed = heard.ExcludeStall(Seconds(20), now: Seconds(22));

        Assert.Equal([new(Id, Version: 1, Remaining: Seconds(6), FollowsStall: true)], resumed.FindSilent(Opened, Seconds(25)).Silent);
    }

    [Theory]
    [InlineData(20, 22, true), InlineData(20, 29, true), InlineData(20, 33, false), InlineData(1, 22, false)]
    public void Silence_follows_an_outage_only_right_after_a_long_stall(int stall, int lastRenewal, bool followsStall)
    {
        var resumed = Watch.ExcludeStall(Seconds(stall), now: Seconds(22)).Renew(Opened, Renewal, Seconds(lastRenewal)).Watch;

        Assert.Equal(followsStall, Assert.Single(resumed.FindSilent(Opened, Seconds(38)).Silent).FollowsStall);
    }

    [Fact]
    public void Deadline_is_at_most_one_lifetime_away() =>
        Assert.Equal(Seconds(10), Apply(Opened, SetDeadline(Seconds(3_600)), index: 2).Entries[Id].Deadline);

    [Fact]
    public void Deadline_that_a_renewal_has_overtaken_is_ignored()
    {
        Assert.True(Apply(Opened, SetDeadline(Seconds(6)), index: 2).Entries[Id].HasDeadline);
        Assert.False(Apply(Apply(Opened, Renewal, index: 2), SetDeadline(Seconds(6)), index: 3).Entries[Id].HasDeadline);
    }

    [Fact]
    public void Claims_expire_with_their_lease()
    {
        var silent = Apply(Held, SetDeadline(Seconds(6)), index: 2);

        Assert.Empty(silent.Apply(new LeaseCommand.Expire(), new() { ElapsedTime = Seconds(5.9) }).Ended);
        Assert.Equal([Id, Claim], silent.Apply(new LeaseCommand.Expire(), new() { ElapsedTime = Seconds(6) }).Ended);
    }

    [Fact]
    public void Closed_lease_takes_no_claim_and_no_renewal()
    {
        var closed = Apply(Held, new LeaseCommand.Close(Id), index: 2);

        Assert.Throws<ArgumentException>(() => closed.Attach(Claim, Id, issuesToken: true, default));
        Assert.NotNull(Answer(closed, Renewal).Refusal);
    }

    [Fact]
    public void Holder_that_does_not_know_its_token_gets_one_more_renewal_and_the_next_when_it_does()
    {
        var table = Apply(Held, Renewal, index: 2);

        Assert.Equal(2UL, table.Entries[Id].Version);
        Assert.True(Answer(table, Renewal).IsOutdated);
        Assert.Equal(2UL, Apply(table, Renewal, index: 3).Entries[Id].Version);
        Assert.Equal(3UL, Apply(table, Renewal with { KnownToken = Token }, index: 3).Entries[Id].Version);
    }

    [Fact]
    public void Holder_that_gets_no_replies_cannot_keep_its_lease_in_memory()
    {
        var (watch, result) = Watch.Renew(Held, Renewal, Seconds(1)).Watch.Renew(Held, Renewal, Seconds(4));

        Assert.True(result?.IsOutdated);
        Assert.Equal([new(Id, Version: 1, Remaining: Seconds(6))], watch.FindSilent(Held, Seconds(5)).Silent);
    }

    [Fact]
    public void Holder_need_not_know_a_claim_that_has_ended() =>
        Assert.False(Answer(Apply(Held, Renewal, index: 2).Remove(Claim), Renewal).IsOutdated);

    [Fact]
    public void More_than_a_thousand_changes_arrive_in_pages_and_each_page_renews_the_lease()
    {
        var table = Attach(2_500);
        var (watch, known) = (Watch, 0L);

        foreach (var (first, count) in new[] { (0, 1_000), (1_000, 1_000), (2_000, 500) })
        {
            (watch, var result) = watch.Renew(table, Renewal with { KnownToken = known }, Seconds(1));
            Assert.False(result!.IsOutdated);
            Assert.Equal(Enumerable.Range(first, count).Select(place => Token + place), result.Changes.Select(claim => claim.Token));
            known = result.Changes.Last().Version;
        }
    }

    [Fact]
    public void Reply_does_not_grow_with_ten_thousand_claims_that_the_holder_knows()
    {
        var table = Attach(10_000);

        Assert.Equal(LeaseResult.Done, Answer(table, Renewal with { KnownToken = table.LastToken }));
    }

    [Fact]
    public void Renewal_in_the_log_ends_the_claims_that_it_gives_up()
    {
        var (table, ended, result) = Held.Apply(Renewal with { Released = Prelude.Array(2L, 4L) }, default);

        Assert.Equal([Claim], ended);
        Assert.Equal([2, 4], result.Gone.ToArray());
        Assert.True(table.IsOpen(Id));
    }

    [Fact]
    public void Renewal_in_memory_confirms_a_release_only_after_the_log_has_it()
    {
        var renewal = Renewal with { Released = Prelude.Array(2L) };
        var released = Apply(Held, new LeaseCommand.Release(Id, renewal.Released), index: 2);

        Assert.Empty(Watch.Renew(Held, renewal, Seconds(1)).Result!.Gone);
        Assert.Equal([2], Watch.Renew(released, renewal, Seconds(1)).Result!.Gone.ToArray());
    }

    [Fact]
    public void Lease_cannot_give_up_the_claim_of_another()
    {
        var other = Id with { Number = 3 };
        var table = Apply(Held, Opening with { Lease = other }, index: 2);

        Assert.Empty(table.Apply(new LeaseCommand.Release(other, Prelude.Array(2L)), default).Ended);
    }

    [Fact]
    public void Revoked_lease_is_not_renewed_and_lasts_as_long_as_the_leader_has_promised()
    {
        var heard = Watch.Renew(Opened, Renewal, Seconds(1)).Watch;

        var revoked = Apply(Opened, new LeaseCommand.Revoke(Id), index: 2);

        Assert.Null(heard.Renew(revoked, Renewal, Seconds(2)).Result);
        Assert.NotNull(Answer(revoked, Renewal).Refusal);
        Assert.Equal([new(Id, Version: 1, Remaining: Seconds(6))], heard.FindSilent(revoked, Seconds(5)).Silent);
    }

    [Fact]
    public void Revoked_claim_stays_and_its_holder_is_told()
    {
        var revoked = Apply(Held, new LeaseCommand.Revoke(Claim), index: 2);

        var change = Assert.Single(Answer(revoked, Renewal with { KnownToken = Token }).Changes);

        Assert.Equal(new(Number: 2, Version: Token + 1, Token, IsRevoked: true), change);
    }

    [Fact]
    public void Holder_from_a_lost_history_is_refused_also_after_its_lease_has_got_a_higher_token()
    {
        var renewal = Renewal with { SeenToken = Token + 1 };

        Assert.NotNull(Answer(Held, renewal).Refusal);
        Assert.NotNull(Answer(IssueInTerm(Held, 7), renewal).Refusal);
        Assert.Null(Answer(IssueInTerm(Held, 7), Renewal with { SeenToken = Token }).Refusal);
    }

    [Fact]
    public void Reply_names_the_tokens_that_a_term_has_skipped_until_the_holder_is_past_them()
    {
        var table = IssueInTerm(Held, 7);

        Assert.Equal(new(After: Token, Last: 7_000), Assert.Single(Answer(table, Renewal with { KnownToken = Token }).Gaps));
        Assert.Empty(Answer(table, Renewal with { KnownToken = 7_001 }).Gaps);
    }

    [Fact]
    public void Lease_does_not_grow_with_the_number_of_terms() =>
        Assert.Equal(8, Enumerable.Range(2, 100).Aggregate(Held, IssueInTerm).Entries[Id].Gaps.Count);

    [Fact]
    public void Table_takes_ten_thousand_leases_and_another_only_after_one_has_ended()
    {
        var full = Enumerable.Range(2, 9_999)
            .Aggregate(Opened, (table, number) => Apply(table, Opening with { Lease = Id with { Number = number } }, index: 2));
        var another = Opening with { Lease = Id with { Number = 10_001 } };

        Assert.Equal(10_000, full.Entries.Count);
        Assert.Contains("maximum of 10000 leases", Answer(full, another).Refusal);
        Assert.Null(Answer(Apply(full, new LeaseCommand.Close(Id), index: 3), another).Refusal);
    }

    [Fact]
    public void Lease_is_opened_only_once() => Assert.NotNull(Answer(Held, Opening).Refusal);

    [Fact]
    public void Remote_client_may_only_open_renew_and_close_its_own_leases()
    {
        LeaseCommand[] own = [Opening, Renewal, new LeaseCommand.Close(Id)];
        LeaseCommand[] others =
            [new LeaseCommand.Release(Id, default), SetDeadline(Seconds(1)), new LeaseCommand.Expire(), new LeaseCommand.Revoke(Id)];

        Assert.Equal(own, own.Concat(others).Where(command => command.IsAllowed(isOwn: _ => true)));
        Assert.DoesNotContain(own, command => command.IsAllowed(isOwn: _ => false));
    }

    [Fact]
    public void Name_of_a_process_is_shortened_and_has_no_control_characters()
    {
        var table = Apply(new(), Opening with { Process = "a\nb" + new string('c', 300) }, index: 1);

        Assert.Equal("a?b" + new string('c', 197), table.Describe(Id, default)[0]);
    }

    [Fact]
    public void Renewal_in_the_log_removes_the_deadline()
    {
        var silent = Apply(Opened, SetDeadline(Seconds(6)), index: 2);

        Assert.False(Apply(silent, Renewal, index: 3).Entries[Id].HasDeadline);
    }

    [Fact]
    public void Restored_lease_stays_for_one_lifetime()
    {
        var restored = Held.ApplyRestore(new() { ElapsedTime = Seconds(100) }).Entries[Id];

        Assert.Equal((true, Seconds(110)), (restored.IsRevoked, restored.Deadline));
    }

    [Theory]
    [InlineData(2, 10), InlineData(30, 30), InlineData(600, 60)]
    public void Restore_pauses_for_the_longest_lifetime_so_far_but_from_10_s_to_a_minute(int longest, int pause)
    {
        var ended = Apply(Apply(new(), Opening with { Lifetime = Seconds(longest) }, index: 1), new LeaseCommand.Close(Id), index: 2);
        var backup = Apply(ended, Opening with { Lease = Id with { Number = 3 }, Lifetime = Seconds(1) }, index: 3);

        var restored = Expire(backup.ApplyRestore(default), seconds: 0);

        Assert.Equal((true, false), (Expire(restored, pause - 0.1).IsPaused, Expire(restored, pause).IsPaused));

        static LeaseTable Expire(LeaseTable table, double seconds) =>
            table.Apply(new LeaseCommand.Expire(), new() { ElapsedTime = Seconds(seconds) }).Table;
    }

    [Fact]
    public void Invalid_option_is_refused_with_its_range()
    {
        Assert.Contains("1 s and 1 h", Assert.Throws<ArgumentException>(() => new LeaseOptions { Lifetime = Seconds(0.5) }).Message);
        Assert.Contains("1 s and 1 h", Assert.Throws<ArgumentException>(() => new LeaseOptions { Lifetime = Seconds(3_601) }).Message);
        Assert.Contains("0.01 and 0.5", Assert.Throws<ArgumentException>(() => new LeaseOptions { ClockDriftBound = 0 }).Message);
    }

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    private static LeaseCommand.SetDeadlines SetDeadline(TimeSpan remaining) =>
        new(Prelude.Array(new SilentLease(Id, Version: 1, remaining)));

    private static LeaseTable Attach(int count) =>
        Enumerable.Range(2, count).Aggregate(Opened, (table, number) => table.Attach(Id with { Number = number }, Id, true, default));

    private static LeaseTable IssueInTerm(LeaseTable table, int term) =>
        table.Advance(new() { Term = new((ulong)term) }).IssueToken(Claim, default);

    private static LeaseResult Answer(LeaseTable table, LeaseCommand command) => table.Apply(command, default).Result;

    private static LeaseTable Apply(LeaseTable table, LeaseCommand command, ulong index, ulong term = 1) =>
        table.Apply(command, new() { Term = new(term), Index = new(index) }).Table;
}
