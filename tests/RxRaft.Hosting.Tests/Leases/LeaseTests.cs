namespace RxRaft.Hosting;

/// <summary>The table and the watch of the leader, with a lifetime of 10 s.</summary>
public sealed class LeaseTests
{
    private static readonly LeaseId Id = new(Guid.Empty, 1);
    private static readonly LeaseCommand.Renew Renewal = new(Guid.Empty, Prelude.Array(new LeaseClaim(1, 0)), SeenToken: 0);
    private static readonly LeaseTable Granted = new LeaseTable().Grant(Id, Seconds(10), "web-1/Shop/7", default);
    private static readonly LeaseTable Renewed = Apply(Granted, Renewal, index: 1);
    private static readonly LeaseWatch Watch = new(new(1), RenewalsPerLifetime: 3);

    [Fact]
    public void Leader_renews_in_memory_only_after_a_renewal_in_the_log_of_its_term()
    {
        Assert.Empty(Watch.Renew(Granted, Renewal, Seconds(1)).Renewed);
        Assert.Equal([1], Watch.Renew(Renewed, Renewal, Seconds(1)).Renewed);
        Assert.Empty((Watch with { Term = new(2) }).Renew(Renewed, Renewal, Seconds(1)).Renewed);
    }

    /// <remarks>etcd #14758: a renewal succeeded while the lease was being revoked.</remarks>
    [Fact]
    public void Leader_keeps_its_promise_and_makes_no_more_once_it_has_proposed_a_deadline()
    {
        var heard = Watch.Renew(Renewed, Renewal, Seconds(1)).Watch;
        Assert.Empty(heard.FindSilent(Renewed, Seconds(4.9)).Silent);

        var (watch, silent) = heard.FindSilent(Renewed, Seconds(5));

        Assert.Equal([new(Id, Version: 1, Remaining: Seconds(6))], silent);
        Assert.Empty(watch.Renew(Renewed, Renewal, Seconds(5)).Renewed);
        Assert.Equal([1], watch.Renew(Apply(Renewed, Renewal, index: 2), Renewal, Seconds(6)).Renewed);
    }

    [Fact]
    public void Deadline_is_at_most_one_lifetime_away()
    {
        var deadline = new LeaseCommand.SetDeadlines(Prelude.Array(new SilentLease(Id, Version: 1, Seconds(3_600))));

        Assert.Equal(Seconds(10), Apply(Renewed, deadline, index: 2).Entries[Id].Deadline);
    }

    [Fact]
    public void Deadline_that_a_renewal_has_overtaken_is_ignored()
    {
        var deadline = new LeaseCommand.SetDeadlines(Prelude.Array(new SilentLease(Id, Version: 1, Seconds(6))));

        Assert.True(Apply(Renewed, deadline, index: 2).Entries[Id].HasDeadline);
        Assert.False(Apply(Apply(Renewed, Renewal, index: 2), deadline, index: 3).Entries[Id].HasDeadline);
    }

    [Fact]
    public void Holder_that_does_not_know_its_token_gets_one_more_renewal_and_the_next_when_it_does()
    {
        var issued = Renewed.IssueToken(Id, default);
        Assert.Empty(Watch.Renew(issued, Renewal, Seconds(1)).Renewed);

        var table = Apply(issued, Renewal, index: 2);
        Assert.Equal(2UL, table.Entries[Id].Version);
        Assert.Equal([1], table.Apply(Renewal, default).Result.Outdated.ToArray());
        Assert.Equal(2UL, Apply(table, Renewal, index: 3).Entries[Id].Version);

        var informed = Renewal with { Claims = Prelude.Array(new LeaseClaim(1, issued.LastToken)) };
        Assert.Equal(3UL, Apply(table, informed, index: 3).Entries[Id].Version);
    }

    [Fact]
    public void Revoked_lease_is_not_renewed_and_lasts_as_long_as_the_leader_has_promised()
    {
        var heard = Watch.Renew(Renewed, Renewal, Seconds(1)).Watch;

        var revoked = Apply(Renewed, new LeaseCommand.Revoke(Id), index: 2);

        Assert.Empty(heard.Renew(revoked, Renewal, Seconds(2)).Renewed);
        Assert.Equal([1], revoked.Apply(Renewal, default).Result.Refused.ToArray());
        Assert.Equal([new(Id, Version: 1, Remaining: Seconds(6))], heard.FindSilent(revoked, Seconds(5)).Silent);
    }

    [Fact]
    public void Name_of_a_process_is_shortened_and_has_no_control_characters()
    {
        var table = new LeaseTable().Grant(Id, Seconds(10), "a\nb" + new string('c', 300), default);

        Assert.Equal("a?b" + new string('c', 197), table.Describe(Id, default)[0]);
    }

    [Fact]
    public void Invalid_option_is_refused_with_its_range()
    {
        Assert.Contains("1 s and 1 h", Assert.Throws<ArgumentException>(() => new LeaseOptions { Lifetime = Seconds(0.5) }).Message);
        Assert.Contains("1 s and 1 h", Assert.Throws<ArgumentException>(() => new LeaseOptions { Lifetime = Seconds(3_601) }).Message);
        Assert.Contains("0.01 and 0.5", Assert.Throws<ArgumentException>(() => new LeaseOptions { ClockDriftBound = 0 }).Message);
    }

    private static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    private static LeaseTable Apply(LeaseTable table, LeaseCommand command, ulong index) =>
        table.Apply(command, new() { Term = new(1), Index = new(index) }).Table;
}
