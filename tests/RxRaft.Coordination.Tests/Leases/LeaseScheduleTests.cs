using System.Linq;
using static RxRaft.Coordination.LeaseInput;

namespace RxRaft.Coordination;

/// <summary>Lease 1 holds claim 2. Its holder relies on a renewal for 8.93 s, and sends one every 3.17 s. Times are milliseconds.</summary>
public sealed class LeaseScheduleTests
{
    private readonly ReducerRun<LeaseSchedule, LeaseInput, LeaseEffect> run =
        new(LeaseSchedule.Create(TimeSpan.FromSeconds(10), clockDriftBound: 0.05, renewalsPerLifetime: 3), new Tick());

    public LeaseScheduleTests() => run.Given(new Added(2, NewLease: 1), new Opened(1), new Wanted(2, Token: 7));

    /// <remarks>CURATOR-696: a holder took up its old role after it had connected again.</remarks>
    [Fact]
    public void Lease_counts_from_the_request_and_does_not_return_with_a_late_answer()
    {
        run.WaitUntil(8_000);
        run.Given(Reply(sent: 3_000));
        run.WaitUntil(11_900);
        Assert.True(run.State.Lease.IsSome);

        Assert.IsType<LeaseEffect.Lose>(Assert.Single(run.WaitUntil(12_000)).Effect);
        run.Given(Reply(sent: 11_000));
        Assert.True(run.State.Lease.IsNone);
    }

    [Fact]
    public void Unanswered_renewal_in_the_log_gets_a_successor_only_after_a_third_of_the_lease()
    {
        var renewal = WaitForRenewal();
        Assert.Equal([new LeaseEffect.RenewInLog(renewal, Proposal: 1)], run.When(new NeedsLog(renewal)));

        run.WaitUntil(run.Now + 2_900);
        Assert.Empty(run.When(new NeedsLog(renewal)));

        run.WaitUntil(run.Now + 100);
        Assert.Equal([new LeaseEffect.RenewInLog(renewal, Proposal: 2)], run.When(new NeedsLog(renewal)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Renewal_may_use_the_log_at_once_when_the_last_one_has_ended(bool hasFailed)
    {
        var renewal = WaitForRenewal();
        run.Given(new NeedsLog(renewal), hasFailed ? new RenewalFailed(Lease: 1) : Reply(run.Now), new ProposalEnded(1, Proposal: 1));

        Assert.Equal([new LeaseEffect.RenewInLog(renewal, Proposal: 2)], run.When(new NeedsLog(renewal)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void End_of_an_earlier_renewal_does_not_let_the_next_one_use_the_log(bool hasFailed)
    {
        var renewal = WaitForRenewal();
        var sent = run.Now;
        run.Given(new NeedsLog(renewal));
        run.WaitUntil(sent + 3_000);
        Assert.Equal([new LeaseEffect.RenewInLog(renewal, Proposal: 2)], run.When(new NeedsLog(renewal)));

        run.Given(hasFailed ? new RenewalFailed(Lease: 1) : Reply(sent), new ProposalEnded(1, Proposal: 1));

        Assert.Empty(run.When(new NeedsLog(renewal)));
    }

    [Fact]
    public void Waiters_are_lost_together_with_the_holders()
    {
        run.Given(new Added(4, NewLease: 3));

        Assert.Equal([2, 4], GetLost(run.WaitUntil(9_000)[^1].Effect));
    }

    [Fact]
    public void Outdated_renewal_does_not_extend_the_lease()
    {
        run.WaitUntil(8_000);
        run.Given(Reply(sent: 8_000, new() { IsOutdated = true }));

        Assert.Equal([2], GetLost(run.WaitUntil(9_000)[^1].Effect));
    }

    [Fact]
    public void New_claim_joins_the_lease_and_does_not_postpone_its_renewal()
    {
        run.WaitUntil(3_000);

        Assert.Equal([new LeaseEffect.Attach(4, Lease: 1)], run.When(new Added(4, NewLease: 3)));
        Assert.IsType<LeaseEffect.Renew>(Assert.Single(run.WaitUntil(4_000)).Effect);
    }

    [Fact]
    public void Renewal_shows_the_latest_token_but_knows_only_what_replies_have_listed()
    {
        run.Given(Report(new(2, Version: 7, Token: 7)), new Wanted(2, Token: 9));

        Assert.Equal(new(Lease: 1, KnownToken: 7, Released: default, SeenToken: 9), WaitForRenewal());
    }

    [Fact]
    public void Renewal_does_not_grow_with_ten_thousand_held_claims()
    {
        for (var claim = 4; claim < 20_004; claim += 2) run.Given(new Added(claim, claim - 1), new Wanted(claim, Token: claim));

        Assert.Equal(new(Lease: 1, KnownToken: 0, Released: default, SeenToken: 20_002), WaitForRenewal());
    }

    [Fact]
    public void Waiter_learns_its_grant_from_a_reply_and_gets_it_once()
    {
        run.Given(new Added(4, NewLease: 3));

        Assert.Empty(run.When(Report(new(4, Version: 8))));
        Assert.Equal([new LeaseEffect.Hold(4, Token: 9)], run.When(Report(new(4, Version: 9, Token: 9))));
        Assert.Empty(run.When(new Wanted(4, Token: 9)));
    }

    [Fact]
    public void Grant_waits_for_a_renewal_if_the_lease_has_less_than_half_of_its_time()
    {
        run.Given(new Added(4, NewLease: 3));
        run.WaitUntil(4_500);

        Assert.Empty(run.When(new Wanted(4, Token: 9)));
        Assert.Equal([new LeaseEffect.Hold(4, Token: 9)], run.When(Reply(sent: 3_000)));
    }

    [Fact]
    public void Orphan_is_released_until_it_is_gone()
    {
        run.Given(Report(new(4, Version: 8, Token: 8)));

        Assert.Equal([4], RenewAndGetReleased());
        Assert.Equal([4], RenewAndGetReleased());
        run.Given(Reply(run.Now, new() { Gone = Prelude.Array(4L) }));
        Assert.Empty(RenewAndGetReleased());
    }

    [Fact]
    public void Claim_that_its_user_has_released_is_not_named()
    {
        run.Given(new Removed(2), new Forgotten(2));

        Assert.Empty(RenewAndGetReleased());
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Late_news_that_a_claim_was_not_there_yet_does_not_keep_it_for_ever(bool isFromRenewal)
    {
        run.Given(new Added(4, NewLease: 3), new Removed(4));
        run.WaitUntil(1_000);

        run.Given(Report(new(4, Version: 8, Token: 8)));
        run.Given(isFromRenewal ? Reply(sent: 500, new() { Gone = Prelude.Array(4L) }) : new Forgotten(4));

        Assert.Equal([4], RenewAndGetReleased());
    }

    [Fact]
    public void Renewal_gives_up_at_most_a_thousand_claims_and_the_next_one_the_rest()
    {
        for (var claim = 4; claim < 3_004; claim += 2) run.Given(new Added(claim, claim - 1), new Removed(claim));

        var first = WaitForRenewal().Released;
        run.Given(Reply(run.Now, new() { Gone = first }));

        Assert.Equal((1_000, 500), (first.Count, WaitForRenewal().Released.Count));
    }

    [Fact]
    public void Revoked_claim_is_lost_alone_and_released_after_its_work_has_had_time_to_stop()
    {
        run.Given(new Added(4, NewLease: 3), new Wanted(4, Token: 8));

        var effects = run.When(Report(new(4, Version: 9, Token: 8, IsRevoked: true)));
        run.Given(Report(new(4, Version: 10, Token: 8, IsRevoked: true)));

        Assert.Equal([4], GetLost(Assert.Single(effects)));
        Assert.Equal([[], [], [4]], Enumerable.Range(0, 3).Select(_ => RenewAndGetReleased()).ToArray());
        Assert.True(run.State.IsValid(2, At(run.Now)));
    }

    [Fact]
    public void Idle_lease_is_closed_after_about_a_lifetime_and_the_next_claim_opens_another()
    {
        run.Given(new Removed(2), new Forgotten(2));
        RenewAndGetReleased();
        RenewAndGetReleased();

        Assert.Equal(new LeaseEffect.Close(1), Assert.Single(run.WaitUntil(60_000)).Effect);
        Assert.Equal([new LeaseEffect.Open(3, SeenToken: 7)], run.When(new Added(4, NewLease: 3)));
    }

    [Fact]
    public void Answers_for_an_earlier_lease_do_not_touch_the_next_one()
    {
        run.Given(new Ended(1, "refused"), new Added(4, NewLease: 3));
        var before = run.State;

        run.Given(new Opened(1), Report(new(4, Version: 8, Token: 8)), new RenewalFailed(1), new Ended(1, "refused"));

        Assert.Same(before, run.State);
    }

    [Fact]
    public void Lease_that_is_opened_too_late_is_not_used()
    {
        run.Given(new Ended(1, "refused"), new Added(4, NewLease: 3));
        run.WaitUntil(9_000);

        Assert.Equal([4], GetLost(Assert.Single(run.When(new Opened(3)))));
    }

    [Fact]
    public void Renewal_that_fails_does_not_postpone_the_next_one()
    {
        run.WaitUntil(6_300);

        run.Given(new RenewalFailed(Lease: 1));

        Assert.IsType<LeaseEffect.Renew>(Assert.Single(run.WaitUntil(6_400)).Effect);
    }

    /// <remarks>The cluster cannot notice it: the renewal shows only the newest token, which is a valid one.</remarks>
    [Fact]
    public void Holder_from_a_lost_history_loses_its_lease_although_it_has_got_a_new_grant()
    {
        run.Given(new Added(4, NewLease: 3), new Wanted(4, Token: 5_001));

        Assert.Empty(run.When(Reply(sent: 0, new() { Gaps = Prelude.Array(new TokenGap(After: 7, Last: 5_000)) })));
        var effects = run.When(Reply(sent: 0, new() { Gaps = Prelude.Array(new TokenGap(After: 6, Last: 5_000)) }));

        Assert.Equal([2, 4], GetLost(Assert.Single(effects)));
    }

    [Fact]
    public void Acknowledged_token_from_a_lost_history_ends_the_lease()
    {
        run.Given(new Acknowledged(2, Token: 9));

        var effects = run.When(Reply(sent: 0, new() { Gaps = Prelude.Array(new TokenGap(After: 8, Last: 5_000)) }));

        Assert.Equal([2], GetLost(Assert.Single(effects)));
    }

    private static MonotonicTime At(double time) => new(TimeSpan.FromMilliseconds(time));

    private static Renewed Reply(double sent, LeaseResult? result = null) => new(Lease: 1, At(sent), result ?? LeaseResult.Done);

    private static long[] GetLost(LeaseEffect effect) => [.. Assert.IsType<LeaseEffect.Lose>(effect).Claims];

    private Renewed Report(LeaseClaim change) => Reply(run.Now, new() { Changes = Prelude.Array(change) });

    private LeaseEffect.Renew WaitForRenewal() => Assert.IsType<LeaseEffect.Renew>(Assert.Single(run.WaitUntil(run.Now + 3_200)).Effect);

    private long[] RenewAndGetReleased()
    {
        var renewal = WaitForRenewal();
        run.Given(Reply(run.Now));
        return [.. renewal.Released];
    }
}
