using static RxRaft.Hosting.LeaseInput;

namespace RxRaft.Hosting;

/// <summary>One lease with a lifetime of 10 s, on which its holder relies for 8.93 s. Times are milliseconds.</summary>
public sealed class LeaseScheduleTests
{
    private readonly ReducerRun<LeaseSchedule, LeaseInput, LeaseEffect> run =
        new(LeaseSchedule.Create(TimeSpan.FromSeconds(10), clockDriftBound: 0.05, renewalsPerLifetime: 3), new Tick());

    public LeaseScheduleTests() => run.Given(new Added(1), new Confirmed(1), new Wanted(1, Token: 7));

    /// <remarks>CURATOR-696: a holder took up its old role after it had connected again.</remarks>
    [Fact]
    public void Lease_counts_from_the_request_and_does_not_return_with_a_late_answer()
    {
        run.WaitUntil(8_000);
        run.Given(new Renewed(Seq1(1L), Sent: new(TimeSpan.FromMilliseconds(3_000))));
        run.WaitUntil(11_900);
        Assert.Equal(1, run.State.Leases.Count);

        Assert.IsType<LeaseEffect.End>(Assert.Single(run.WaitUntil(12_000)).Effect);
        run.Given(new Renewed(Seq1(1L), Sent: new(TimeSpan.FromMilliseconds(11_000))));
        Assert.True(run.State.Leases.IsEmpty);
    }

    [Fact]
    public void New_lease_does_not_postpone_the_renewal_of_the_others()
    {
        run.WaitUntil(3_000);
        run.Given(new Added(2));

        Assert.IsType<LeaseEffect.Renew>(Assert.Single(run.WaitUntil(4_000)).Effect);
    }

    [Fact]
    public void Renewal_shows_the_latest_token()
    {
        run.Given(new Wanted(1, Token: 9));

        var renewal = Assert.IsType<LeaseEffect.Renew>(Assert.Single(run.WaitUntil(4_000)).Effect);

        Assert.Equal(new(Number: 1, Token: 9), renewal.Claims.Head);
    }
}
