using System.Collections.Generic;
using System.Reactive.Linq;
using System.Threading.Tasks;
using Microsoft.Reactive.Testing;

namespace RxRaft.Coordination;

/// <summary>Marbles in ticks. <c>Start</c> subscribes at 200.</summary>
public sealed class RequestRetriesTests : ReactiveTest
{
    private const long Backoff = 500 * TimeSpan.TicksPerMillisecond;

    private readonly TestScheduler scheduler = new();
    private readonly Exception temporary = new RaftRequestException(RequestFailure.Unavailable, "no leader");
    private readonly Exception final = new ObjectDisposedException("node");

    [Fact]
    public void Failed_request_is_repeated_after_half_a_second_and_reported_before()
    {
        var requests = scheduler.CreateColdObservable(OnNext(10, 1), OnError<int>(20, temporary));
        var failures = new List<(long, Exception)>();

        var results = scheduler.Start(
            () => requests.RetryRequests(scheduler, failure => failures.Add((scheduler.Clock, failure))), disposed: 2 * Backoff);

        results.Messages.AssertEqual(OnNext(210, 1), OnNext(Backoff + 230, 1));
        Assert.Equal([(220, temporary), (Backoff + 240, temporary)], failures);
    }

    [Fact]
    public void Other_failure_is_passed_on_at_once()
    {
        var requests = scheduler.CreateColdObservable(OnError<int>(20, final));

        var results = scheduler.Start(() => requests.RetryRequests(scheduler, _ => Assert.Fail("reported")), disposed: 2 * Backoff);

        results.Messages.AssertEqual(OnError<int>(220, final));
    }

    [Fact]
    public void Exception_of_the_report_ends_the_retries()
    {
        var requests = scheduler.CreateColdObservable(OnError<int>(20, temporary));

        var results = scheduler.Start(() => requests.RetryRequests(scheduler, _ => throw final), disposed: 2 * Backoff);

        results.Messages.AssertEqual(OnError<int>(220, final));
    }

    [Fact]
    public void Request_that_succeeds_is_not_repeated()
    {
        var requests = scheduler.CreateColdObservable(OnNext(10, 1), OnCompleted<int>(10));

        var results = scheduler.Start(() => requests.RetryRequests(scheduler), disposed: 2 * Backoff);

        results.Messages.AssertEqual(OnNext(210, 1), OnCompleted<int>(210));
    }

    [Fact]
    public void End_of_the_subscription_ends_the_backoff()
    {
        var requests = scheduler.CreateColdObservable(OnError<int>(20, temporary));

        scheduler.Start(() => requests.RetryRequests(scheduler), disposed: Backoff / 2);

        requests.Subscriptions.AssertEqual(Subscribe(200, 220));
    }

    [Fact]
    public void Each_subscription_makes_a_request_whose_result_arrives_on_the_scheduler()
    {
        var count = 0;

        var results = scheduler.Start(() => RequestRetries.Request(() => Task.FromResult(++count), scheduler).Repeat(2));

        results.Messages.AssertEqual(OnNext(201, 1), OnNext(202, 2), OnCompleted<int>(202));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void Failure_of_a_request_arrives_unwrapped_on_the_scheduler(bool throwsAtOnce)
    {
        var request = RequestRetries.Request(() => throwsAtOnce ? throw final : Task.FromException<int>(final), scheduler);

        var results = scheduler.Start(() => request);

        results.Messages.AssertEqual(OnError<int>(201, final));
    }

    [Fact]
    public void Cancelled_request_fails()
    {
        var results = scheduler.Start(() => RequestRetries.Request(() => Task.FromCanceled<int>(new(canceled: true)), scheduler));

        results.Messages.AssertEqual(OnError<int>(201, failure => failure is OperationCanceledException));
    }

    [Fact]
    public void Exception_of_an_observer_reaches_the_scheduler()
    {
        RequestRetries.Request(() => Task.FromResult(1), scheduler).Subscribe(_ => throw final);

        Assert.Same(final, Assert.Throws<ObjectDisposedException>(scheduler.Start));
    }
}
