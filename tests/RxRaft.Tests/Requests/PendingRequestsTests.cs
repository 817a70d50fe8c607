using System.Collections.Generic;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Each pending request is answered exactly once, at the latest when the node stops.</summary>
public sealed class PendingRequestsTests
{
    private static readonly RequestId First = Request(1);
    private static readonly RequestId Second = Request(2);

    private readonly PendingRequests requests = new(new TestContinuations(workItem => workItem.Execute()));

    [Fact]
    public void Outcome_of_the_state_machine_completes_only_its_own_request()
    {
        var (first, second) = (requests.Add<int>(First), requests.Add<int>(Second));

        requests.Answer<int>(First, new RequestOutcome<int>.Applied(5));

        Assert.Equal(new RequestOutcome<int>.Applied(5), GetResult(first.Task));
        Assert.False(second.Task.IsCompleted);
    }

    [Fact]
    public void Outcome_of_the_node_completes_the_request()
    {
        var pending = requests.Add<int>(First);

        requests.Answer(First, new RequestOutcome.NotLeader(new NodeId(3)));

        Assert.Equal(new RequestOutcome<int>.NotLeader(new NodeId(3)), GetResult(pending.Task));
    }

    [Fact]
    public void First_of_two_answers_counts()
    {
        var pending = requests.Add<int>(First);

        requests.Answer<int>(First, new RequestOutcome<int>.Applied(5));
        requests.Answer(First, new RequestOutcome.Unknown());

        Assert.Equal(new RequestOutcome<int>.Applied(5), GetResult(pending.Task));
    }

    [Fact]
    public void Answer_without_a_pending_request_is_dropped_and_not_kept_for_a_later_one()
    {
        requests.Answer(First, new RequestOutcome.Unknown());
        requests.Answer<int>(First, new RequestOutcome<int>.Applied(5));
        requests.CompleteRead(First);

        Assert.False(requests.Add<int>(First).Task.IsCompleted);
    }

    [Fact]
    public void Answer_with_another_result_type_is_ignored()
    {
        var pending = requests.Add<int>(First);

        requests.Answer<SessionId>(First, new RequestOutcome<SessionId>.Applied(new SessionId(9)));
        requests.CompleteRead(First);
        Assert.False(pending.Task.IsCompleted);

        requests.Answer<int>(First, new RequestOutcome<int>.Applied(5));
        Assert.Equal(new RequestOutcome<int>.Applied(5), GetResult(pending.Task));
    }

    [Fact]
    public void Request_id_can_be_used_again_only_after_an_answer_or_after_it_was_forgotten()
    {
        requests.Add<int>(First);
        Assert.Contains("C7/1", Assert.Throws<InvalidOperationException>(() => requests.Add<int>(First)).Message,
            StringComparison.Ordinal);

        requests.Answer(First, new RequestOutcome.Unknown());
        requests.Add<int>(First);
        requests.Forget(First);
        requests.Add<int>(First);
    }

    [Fact]
    public void Forgotten_request_is_never_completed()
    {
        var pending = requests.Add<int>(First);

        requests.Forget(First);
        requests.Answer<int>(First, new RequestOutcome<int>.Applied(5));
        requests.Close();

        Assert.False(pending.Task.IsCompleted);
    }

    [Fact]
    public void Cancelled_attempt_does_not_remove_a_later_attempt_of_the_same_command()
    {
        using var cancellation = new CancellationTokenSource();
        var delayed = new PendingRequests(new TestContinuations(_ => { }));
        delayed.AddAttempt(new AwaitedRequest<int>(First) { CancellationToken = cancellation.Token });
        delayed.Answer(First, new RequestOutcome.Unknown());        // no longer pending, but its caller continues only later
        var later = delayed.Add<int>(First);

        cancellation.Cancel();

        Assert.True(delayed.Forget(later));
    }

    [Fact]
    public void Read_returns_a_value_from_the_state()
    {
        var read = requests.AddRead(First, () => 4);

        requests.CompleteRead(First);

        Assert.Equal(new RequestOutcome<int>.Applied(4), GetResult(read.Task));
    }

    [Fact]
    public void Exception_of_a_read_fails_only_its_task()
    {
        var read = requests.AddRead<int>(First, () => throw new InvalidOperationException("read"));

        requests.CompleteRead(First);

        Assert.Equal("read", read.Task.Exception?.InnerException?.Message);
    }

    [Fact]
    public void Outcome_of_the_node_completes_an_operator_request()
    {
        var pending = requests.AddOperatorRequest(First);

        requests.Answer(First, new RequestOutcome.Done());

        Assert.Equal(new RequestOutcome.Done(), GetResult(pending.Completion));
    }

    [Fact]
    public void Closing_completes_pending_and_later_requests_with_an_unknown_outcome()
    {
        var pending = requests.Add<int>(First);
        var operatorRequest = requests.AddOperatorRequest(Second);

        requests.Close();

        Assert.Equal(new RequestOutcome<int>.Unknown(), GetResult(pending.Task));
        Assert.Equal(new RequestOutcome.Unknown(), GetResult(operatorRequest.Completion));
        Assert.Equal(new RequestOutcome<int>.Unknown(), GetResult(requests.Add<int>(First).Task));
    }

    [Fact]
    public void Request_that_is_added_while_closing_answers_another_one_is_answered_too()
    {
        PendingRequests? closing = null;
        Task<RequestOutcome<int>>? second = null;
        var answered = 0;
        closing = new PendingRequests(new TestContinuations(workItem =>
        {
            if (++answered == 1) second = closing!.Add<int>(First).Task;
            workItem.Execute();
        }));
        var first = closing.Add<int>(Second).Task;

        closing.Close();

        Assert.Equal((true, true, 2), (first.IsCompleted, second!.IsCompleted, answered));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Requests_that_are_added_during_closing_are_answered_exactly_once()
    {
        const int Rounds = 300;
        const int RequestsBeforeClose = 1_000;
        for (var round = 0; round < Rounds; round++)
        {
            var (answered, added) = (0, 0);
            var closing = new PendingRequests(new TestContinuations(workItem =>
            {
                Interlocked.Increment(ref answered);
                workItem.Execute();             // throws if the request has been answered before
            }));
            var close = Task.Run(() =>
            {
                while (Volatile.Read(ref added) < RequestsBeforeClose) Thread.SpinWait(1);
                closing.Close();
            });
            var tasks = new List<Task>();
            while (!close.IsCompleted) AddRequest();
            AddRequest();
            await close;

            Assert.Equal((tasks.Count, tasks.Count, 0), (answered, tasks.Count(task => task.IsCompleted), closing.Count));

            void AddRequest()
            {
                tasks.Add(closing.Add<int>(Request(tasks.Count + 1)).Task);
                Volatile.Write(ref added, tasks.Count);
            }
        }
    }

    [Fact]
    public async Task Client_continues_on_the_answering_thread_only_in_virtual_time()
    {
        var realTimeRequests =
            new PendingRequests(new TestContinuations(workItem => ThreadPool.UnsafeQueueUserWorkItem(workItem, preferLocal: false)));
        var answeringThread = Environment.CurrentManagedThreadId;
        var virtualTimeContinuation = requests.Add<int>(First).Task.ContinueWith(
            _ => Environment.CurrentManagedThreadId, TaskContinuationOptions.ExecuteSynchronously);
        using var bothAnswered = new ManualResetEventSlim();
        var realTimeContinuation = realTimeRequests.Add<int>(First).Task.ContinueWith(
            _ => bothAnswered.Wait(TimeSpan.FromSeconds(10)), TaskContinuationOptions.ExecuteSynchronously);

        requests.Answer(First, new RequestOutcome.Unknown());
        realTimeRequests.Answer(First, new RequestOutcome.Unknown());       // returns although the continuation blocks
        bothAnswered.Set();

        Assert.Equal(answeringThread, GetResult(virtualTimeContinuation));
        Assert.True(await realTimeContinuation);
    }

    private static RequestId Request(int sequence) => new(new SessionId(7), (ulong)sequence);

    /// <summary>Returns the result of a task that must have completed already.</summary>
    private static T GetResult<T>(Task<T> task)
    {
        Assert.True(task.IsCompletedSuccessfully);
        return task.Result;
    }
}
