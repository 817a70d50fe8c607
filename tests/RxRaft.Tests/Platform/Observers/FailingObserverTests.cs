using System.Collections.Generic;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>Without a host, an observer that is dropped for an exception is reported on standard error.</summary>
public sealed class FailingObserverTests : IDisposable
{
    private const string Dropped = "threw an exception and was unsubscribed:";

    private readonly StandardError errors = new();
    private readonly NodeHarness harness = new(ClusterConfiguration.Of(1, 2, 3));

    public void Dispose() => errors.Dispose();

    [Fact]
    public void Observer_of_a_running_node_is_reported()
    {
        using var faulty = harness.Node.Lease.Skip(1).Subscribe(_ => throw new FormatException("running"));

        harness.BecomeLeader();

        Assert.True(errors.Contains($"an observer of Lease at S1 {Dropped} System.FormatException: running"));
    }

    [Fact]
    public void Observers_without_an_error_handler_are_reported_at_a_halt_and_harm_no_other()
    {
        var error = default(Exception);
        using var lease = harness.Node.Lease.Subscribe(_ => { });
        using var work = harness.Node.WhileLeader(_ => Observable.Never<int>()).Subscribe(_ => { });
        using var other = harness.Node.Lease.Subscribe(_ => { }, failure => error = failure);
        harness.BecomeLeader();

        harness.ReceiveHeartbeat(2);        // a second leader in the same term
        harness.AdvanceBy(1);

        Assert.IsType<InvariantViolationException>(error);
        Assert.True(errors.Contains($"an observer of Lease at S1 {Dropped} {typeof(InvariantViolationException)}"));
        Assert.True(errors.Contains($"an observer of WhileLeader at S1 {Dropped} {typeof(InvariantViolationException)}"));
    }

    [Fact]
    public void Observer_of_leader_work_does_not_throw_into_the_work_and_ends_it()
    {
        using var values = new Subject<int>();
        using var faulty = harness.Node.WhileLeader(_ => values).Subscribe(_ => throw new FormatException("work"));
        harness.BecomeLeader();

        values.OnNext(1);

        Assert.False(values.HasObservers);
        Assert.True(errors.Contains($"an observer of WhileLeader at S1 {Dropped} System.FormatException: work"));
    }

    [Fact]
    public async Task Observer_of_transport_events_is_reported()
    {
        await using var first = Start(new NodeId(1));
        await using var second = Start(new NodeId(2));
        using var faulty = first.Transport.Events.Subscribe(_ => throw new FormatException("events"));

        ConnectAll(first, second);

        Assert.True(SpinWait.SpinUntil(() => errors.Contains($"TcpTransport.Events {Dropped} System.FormatException: events"), MaxWait));
    }

    [Fact]
    public void Observer_of_a_journal_is_reported_and_harms_no_other()
    {
        var problems = new List<string>();
        using var journal = Journal.Open(new SimulatedFileSystem { BeforeChange = FailToWrite }, JournalOptions.Default);
        using var faulty = journal.Problems.Subscribe(_ => throw new FormatException("problems"));
        using var other = journal.Problems.Subscribe(problems.Add);

        new SingleNode().RecordTo(journal).Propose(1);
        journal.Dispose();

        Assert.NotEmpty(problems);
        Assert.True(errors.Contains($"Journal.Problems {Dropped} System.FormatException: problems"));

        static void FailToWrite(string call)
        {
            if (call.StartsWith("write", StringComparison.Ordinal)) throw new System.IO.IOException("no space left");
        }
    }
}
