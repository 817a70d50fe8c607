using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Coordination;

/// <summary>The cluster is made of cold observables. A holder relies on a renewal for 4,700 ms, and sends one every 1,000 ms.</summary>
public sealed class LeaseKeeperTests : ReactiveTest, IDisposable
{
    private const long Ms = TimeSpan.TicksPerMillisecond;

    private readonly TestScheduler scheduler = new();
    private readonly List<(long Time, LeaseCommand Command)> proposals = [];
    private readonly List<(long Time, string Text)> calls = [];
    private readonly List<(LeaseCommand.Renew Command, CancellationToken Timeout)> renewals = [];
    private readonly LeaseKeeper keeper;
    private ITestableObservable<LeaseResult?> memory;
    private ITestableObservable<LeaseResult> log;

    public LeaseKeeperTests()
    {
        (memory, log) = (Answer<LeaseResult?>(10, LeaseResult.Done), Answer(20, LeaseResult.Done));
        var connection = new LeaseConnection(RenewInMemory, Propose);
        keeper = new(connection, Guid.Empty, "web-1", new() { ClockDriftBound = 0.5 }, renewalsPerLifetime: 5, scheduler);
    }

    private long Now => scheduler.Clock / Ms;

    public void Dispose() => keeper.Dispose();

    [Fact]
    public async Task First_claims_wait_for_one_lease_and_later_ones_get_it_at_once()
    {
        Task<LeaseId>[] first = [Add().WaitForLeaseAsync(default), Add().WaitForLeaseAsync(default)];
        RunUntil(19);
        Assert.DoesNotContain(first, wait => wait.IsCompleted);

        RunUntil(20);

        var later = Add().WaitForLeaseAsync(default);
        Assert.True(later.IsCompleted);
        var open = Assert.IsType<LeaseCommand.Open>(Assert.Single(proposals).Command);
        Assert.Equal([open.Lease, open.Lease, open.Lease], await Task.WhenAll([.. first, later]));
    }

    [Fact]
    public void Renewals_in_memory_need_no_command()
    {
        Add();

        RunUntil(3_500);

        Assert.Equal([1_000, 2_000, 3_000], GetStarts(memory));
        Assert.Single(proposals);
    }

    [Fact]
    public void Renewal_that_needs_the_log_counts_from_its_command()
    {
        Add();
        (memory, log) = (Answer<LeaseResult?>(100, null), Answer(500, LeaseResult.Done));
        RunUntil(1_900);
        memory = scheduler.CreateColdObservable<LeaseResult?>();

        RunUntil(10_000);

        Assert.Equal([1_100], GetStarts(log));
        Assert.Equal(1_100 + 4_700, Assert.Single(calls).Time);
    }

    /// <remarks>The slow log answers the first proposal at 3,600 ms, while the second one waits.</remarks>
    [Theory]
    [InlineData(20, new long[] { 1_100, 2_100, 3_100, 4_100 })]
    [InlineData(2_500, new long[] { 1_100, 3_100 })]
    public void Only_the_answer_to_the_last_proposal_lets_the_next_renewal_use_the_log_early(int latency, long[] proposed)
    {
        Add();
        (memory, log) = (Answer<LeaseResult?>(100, null), Answer(latency, LeaseResult.Done));

        RunUntil(4_500);

        Assert.Equal(proposed, GetStarts(log));
    }

    [Fact]
    public void Failed_renewal_is_repeated_sooner()
    {
        Add();
        memory = scheduler.CreateColdObservable(OnError<LeaseResult?>(10 * Ms, new RaftRequestException(RequestFailure.Unknown, "lost")));

        RunUntil(1_600);

        Assert.Equal([1_000, 1_245, 1_490], GetStarts(memory));
    }

    [Fact]
    public void Slow_renewals_overlap_and_keep_the_lease()
    {
        var handle = Add();
        memory = Answer<LeaseResult?>(3_000, LeaseResult.Done);

        RunUntil(30_000);

        Assert.False(handle.Lost.IsCancellationRequested);
    }

    [Fact]
    public void Renewal_is_cancelled_when_its_answer_would_be_useless()
    {
        Add();
        memory = scheduler.CreateColdObservable<LeaseResult?>();

        RunUntil(5_699);
        Assert.False(renewals[0].Timeout.IsCancellationRequested);
        RunUntil(5_701);
        Assert.True(renewals[0].Timeout.IsCancellationRequested);
    }

    [Fact]
    public void Holder_without_replies_loses_its_claim_in_time_and_stops_renewing()
    {
        var lost = Add().Lost;
        lost.Register(() => calls.Add((Now, "cancelled")));
        memory = scheduler.CreateColdObservable<LeaseResult?>();

        RunUntil(30_000);

        Assert.Equal([4_700, 4_700], calls.Select(call => call.Time));
        Assert.Equal(["cancelled", "it was not renewed in time"], calls.Select(call => call.Text.Split(':')[0]));
        Assert.Equal([1_000, 2_000, 3_000, 4_000], GetStarts(memory));
    }

    [Fact]
    public void Paused_holder_finds_out_before_its_timer_runs()
    {
        var handle = Add();
        RunUntil(20);

        scheduler.Sleep(4_680 * Ms);

        Assert.True(handle.Lost.IsCancellationRequested);
    }

    [Fact]
    public void Refused_renewal_loses_all_claims_with_its_reason()
    {
        Add();
        Add();
        (memory, log) = (Answer<LeaseResult?>(10, null), Answer(20, new LeaseResult { Refusal = "ended" }));

        RunUntil(30_000);

        Assert.Equal([(1_030, "ended"), (1_030, "ended")], calls);
    }

    [Fact]
    public void Grant_in_a_reply_is_handed_out_once()
    {
        var grant = new LeaseClaim(Add().Id.Number, Version: 7, Token: 7);
        memory = Answer<LeaseResult?>(10, new() { Changes = Prelude.Array(grant) });

        RunUntil(3_500);

        Assert.Equal([(1_010, "held 7")], calls);
        Assert.Equal([0, 7, 7], renewals.Select(renewal => renewal.Command.KnownToken));
    }

    [Fact]
    public void Disposed_claim_is_not_lost_and_the_next_renewal_gives_it_up()
    {
        var handle = Add();
        RunUntil(20);

        handle.Dispose();
        RunUntil(1_500);

        Assert.Equal([handle.Id.Number], Assert.Single(renewals).Command.Released.ToArray());
        Assert.False(handle.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Refused_lease_fails_the_wait_with_its_reason()
    {
        log = Answer(20, new LeaseResult { Refusal = "full" });
        var handle = Add();

        RunUntil(20);

        Assert.Equal("full", (await Assert.ThrowsAnyAsync<InvalidOperationException>(() => handle.WaitForLeaseAsync(default))).Message);
    }

    [Fact]
    public async Task Failure_to_open_reaches_the_claim_and_the_next_claim_tries_with_another_id()
    {
        var failure = new RaftRequestException(RequestFailure.Unknown, "lost");
        log = scheduler.CreateColdObservable(OnError<LeaseResult>(20 * Ms, failure));
        var handle = Add();
        RunUntil(20);

        Add();

        Assert.Same(failure, await Assert.ThrowsAsync<RaftRequestException>(() => handle.WaitForLeaseAsync(default)));
        Assert.Equal(2, proposals.Select(proposal => ((LeaseCommand.Open)proposal.Command).Lease).Distinct().Count());
    }

    [Fact]
    public void Idle_lease_is_closed_and_a_failure_of_that_does_not_hinder_the_next_lease()
    {
        var handle = Add();
        handle.Dispose();
        handle.ConfirmRelease();
        log = scheduler.CreateColdObservable(OnError<LeaseResult>(20 * Ms, new RaftRequestException(RequestFailure.Unknown, "lost")));
        RunUntil(30_000);
        log = Answer(20, LeaseResult.Done);

        Add().Hold(7);
        RunUntil(30_100);

        Assert.Equal([(0, "Open"), (5_000, "Close"), (30_000, "Open")], proposals.Select(one => (one.Time, one.Command.GetType().Name)));
        Assert.Equal([(30_020, "held 7")], calls);
    }

    [Fact]
    public void Disposed_keeper_loses_its_claims_and_leaves_the_lease_to_expire()
    {
        var lost = Add().Lost;
        RunUntil(20);

        keeper.Dispose();
        RunUntil(30_000);

        Assert.True(lost.IsCancellationRequested);
        Assert.Equal((1, 0), (proposals.Count, renewals.Count));
        Assert.Throws<ObjectDisposedException>(Add);
    }

    private static long[] GetStarts<T>(ITestableObservable<T> source) => [.. source.Subscriptions.Select(one => one.Subscribe / Ms)];

    private ITestableObservable<T> Answer<T>(long delay, T value) =>
        scheduler.CreateColdObservable(OnNext(delay * Ms, value), OnCompleted<T>(delay * Ms));

    private LeaseHandle Add() => keeper.Add(token => calls.Add((Now, $"held {token}")), reason => calls.Add((Now, reason)));

    private void RunUntil(long time) => scheduler.AdvanceTo(time * Ms);

    private IObservable<LeaseResult?> RenewInMemory(LeaseCommand.Renew renew, CancellationToken timeout)
    {
        renewals.Add((renew, timeout));
        return memory;
    }

    private IObservable<LeaseResult> Propose(LeaseCommand command, CancellationToken timeout)
    {
        proposals.Add((Now, command));
        return log;
    }
}
