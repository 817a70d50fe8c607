namespace RxRaft.Hosting;

/// <summary>The reducers of the leader and of the holder, with a lifetime of 10 s.</summary>
public sealed class LeaseTests
{
    private static readonly LeaseId Id = new(Guid.Empty, 1);
    private static readonly LeaseCommand.Renew Renewal = new(Guid.Empty, Prelude.Array(new LeaseClaim(1, 0)), SeenToken: 0);
    private static readonly LeaseTable Granted = new LeaseTable().Grant(Id, Seconds(10), default);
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
    public void Deadline_that_a_renewal_has_overtaken_is_ignored()
    {
        var deadline = new LeaseCommand.SetDeadlines(Prelude.Array(new SilentLease(Id, Version: 1, Seconds(6))));

        Assert.True(Apply(Renewed, deadline, index: 2).Entries[Id].HasDeadline);
        Assert.False(Apply(Apply(Renewed, Renewal, index: 2), deadline, index: 3).Entries[Id].HasDeadline);
    }

    /// <remarks>CURATOR-696: a holder took up its old role after it had connected again.</remarks>
    [Fact]
    public void Lease_counts_from_the_request_and_does_not_return_with_a_late_answer()
    {
        var held = LeaseSchedule.Create(Seconds(10), clockDriftBound: 0.05, renewalsPerLifetime: 3)
            .Step(new LeaseInput.Added(1), Seconds(0))
            .Step(new LeaseInput.Confirmed(1), Seconds(1))
            .Step(new LeaseInput.Wanted(1, Token: 7), Seconds(1))
            .Step(new LeaseInput.Renewed([1], Sent: Seconds(3)), Seconds(8));
        Assert.Single(held.Step(new LeaseInput.Tick(), Seconds(11.9)).Leases);

        var lost = held.Step(new LeaseInput.Tick(), Seconds(12));

        Assert.IsType<LeaseEffect.End>(Assert.Single(lost.Effects));
        Assert.Empty(lost.Step(new LeaseInput.Renewed([1], Sent: Seconds(11)), Seconds(12)).Leases);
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
