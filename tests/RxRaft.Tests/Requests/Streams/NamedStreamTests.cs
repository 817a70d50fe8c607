using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Subjects;
using System.Reactive.Threading.Tasks;
using System.Threading;

namespace RxRaft.Tests;

/// <summary><c>node.ProposeResumable</c> applies each command once, however its earlier runs have ended. In virtual time.</summary>
public sealed class NamedStreamTests : IDisposable
{
    private const int Rows = 100;

    private static readonly TimeSpan Millisecond = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly HistoricalScheduler scheduler = new();
    private readonly List<long> starts = [];
    private SimulatedCluster cluster = null!;

    private PlainNode<Table, int, int> Leader => GetNode(cluster.Leader!.Value);

    private PlainNode<Table, int, int> Follower => GetNode(cluster.RunningNodes.First(node => node != Leader.Id));

    public void Dispose() => cluster.Dispose();

    [Fact]
    public void Complete_stream_applies_nothing_when_it_runs_again()
    {
        Start();

        Assert.Equal(Rows, Run(Import(Leader)));
        Assert.Equal(0, Run(Import(Follower)));

        AssertImported();
    }

    [Fact]
    public void Cancelled_enumeration_continues_after_the_commands_that_were_in_flight()
    {
        Start();
        using var pause = new CancellationTokenSource();
        var import = Leader.ProposeResumable("import", applied => ReadRows((int)applied).ToAsyncEnumerable());

        Assert.ThrowsAny<OperationCanceledException>(() => Enumerate(import, pause.Token));
        Assert.Equal(0, Leader.LatestState.State.Count);
        Assert.Equal(50, Enumerate(import, CancellationToken.None));

        AssertImported();

        IEnumerable<int> ReadRows(int first)
        {
            for (var row = first; row < Rows; row++)
            {
                if (row == 50) pause.Cancel();
                yield return row;
            }
        }
    }

    [Fact]
    public void Retry_continues_exactly_after_a_timeout_of_the_caller_behind_stalled_disks()
    {
        Start();
        cluster.Schedule(50 * Millisecond, () => SlowDownDisks(2.5 * Second));
        cluster.Schedule(Second, () => SlowDownDisks(TimeSpan.Zero));

        var resultCount = Run(Import(Leader).Timeout(2 * Second, scheduler).Retry(5));

        Assert.InRange(resultCount, 1, Rows - 1);
        AssertImported();
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Other_nodes_continue_exactly_after_crashes_on_a_network_that_loses_repeats_and_delays()
    {
        for (var seed = 1UL; seed <= 20; seed++)
        {
            Start(seed);
            var random = new SeededRandom(seed);
            cluster.Network.Faults = cluster.Network.Faults with
            {
                LossProbability = 0.03,
                DuplicationProbability = 0.3,
                ReorderingProbability = 0.05,
                MaxReorderingDelay = 200 * Millisecond,
            };

            for (var crash = 0; crash < 8; crash++)
            {
                var node = GetNode(cluster.Nodes[random.NextInt(3)]);
                using var run = Import(node).Subscribe(_ => { }, _ => { });
                cluster.RunFor(random.NextBetween(TimeSpan.Zero, 100 * Millisecond));
                cluster.PowerOff(node.Id);
                cluster.Restart(node.Id);
            }

            Run(Import(GetNode(cluster.Nodes[0])).Retry(5));
            AssertImported();
        }

        Assert.InRange(starts.Count(start => start is > 0 and < Rows), 20, int.MaxValue);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(8)]
    public void Earlier_run_fails_at_its_next_command(int idleSeconds)
    {
        Start();
        using var source = new Subject<int>();
        var earlier = Leader.ProposeResumable("import", _ => source).ToTask();
        cluster.RunFor(Second);
        Run(Import(Follower));
        cluster.RunFor(idleSeconds * Second);

        source.OnNext(0);

        Assert.Equal(RejectionCause.StreamFenced, GetRejection(() => cluster.Await(earlier)).Cause);
        AssertImported();
    }

    [Fact]
    public void Idle_run_keeps_its_count_while_its_session_expires_under_other_traffic()
    {
        Start();
        using var traffic = Follower.ProposeInOrder(Observable.Interval(Second, scheduler).Select(_ => Importer.Ignored)).Subscribe();

        Run(Leader.ProposeResumable("import", _ => Observable.Interval(15 * Second, scheduler).Take(2).Select(row => (int)row)));
        cluster.RunFor(15 * Second);

        Assert.Equal(Rows - 2, Run(Import(Follower)));
        AssertImported();
    }

    [Fact]
    public void Next_run_begins_with_the_command_that_has_thrown()
    {
        Start();
        int[] rows = [0, 1, Importer.Throws, 3];

        var failure = Assert.Throws<CommandStreamException>(() => Run(Leader.ProposeResumable("import", _ => rows.ToObservable())));

        Assert.IsType<CommandFailedException>(failure.InnerException);
        Assert.Equal(Rows - 2, Run(Import(Leader)));
        AssertImported();
    }

    [Fact]
    public void New_name_above_the_limit_is_rejected_until_another_is_forgotten()
    {
        Start();
        Run(Import(Leader));
        var other = Follower.ProposeResumable("other", _ => Observable.Return(Importer.Ignored));

        var rejection = GetRejection(() => Run(other));
        Assert.Equal(RejectionCause.TooManyStreams, rejection.Cause);
        Assert.Contains("The oldest one is 'import'", rejection.Reason);
        Assert.Equal(0, Run(Import(Leader)));

        cluster.Await(Follower.Client.ForgetStreamAsync("import"), Second);
        Assert.Equal(1, Run(other));
    }

    [Fact]
    public void Names_that_come_and_go_steadily_neither_use_up_nor_raise_the_limit()
    {
        Start();
        foreach (var name in Enumerable.Range(0, 30).Select(number => $"import-{number}"))
        {
            Assert.Equal(1, RunStream(name));
            Assert.Equal(RejectionCause.TooManyStreams, GetRejection(() => RunStream($"{name}-extra")).Cause);
            cluster.Await(Leader.Client.ForgetStreamAsync(name), Second);
        }

        int RunStream(string name) => Run(Follower.ProposeResumable(name, _ => Observable.Return(Importer.Ignored)));
    }

    [Fact]
    public void Stream_opens_another_session_if_other_streams_push_out_its_new_one()
    {
        Start(limits: new() { MaxSessions = 8 });

        var streams = Enumerable.Range(0, 16)
            .Select(number => Leader.ProposeResumable($"{number}", _ => Observable.Return(Importer.Ignored)));

        Assert.Equal(16, Run(streams.Merge()));
    }

    [Fact]
    public void Exception_of_the_function_reaches_the_caller()
    {
        Start();

        Assert.Throws<FormatException>(() => Run(Leader.ProposeResumable("import", IObservable<int> (_) => throw new FormatException())));
        Assert.Throws<FormatException>(() =>
            Enumerate(Leader.ProposeResumable("import", IAsyncEnumerable<int> (_) => throw new FormatException()), CancellationToken.None));
    }

    [Fact]
    public void Invalid_name_is_refused_at_the_call()
    {
        Start();

        Assert.All(["", new string('ü', 129), "😀"[..1]], name =>
            Assert.Throws<ArgumentException>(nameof(name), () => Leader.ProposeResumable(name, _ => Observable.Empty<int>())));
    }

    private static RequestOutcome.Rejected GetRejection(Action run)
    {
        var cause = Assert.IsType<RaftRequestException>(Assert.Throws<CommandStreamException>(run).InnerException);
        return Assert.IsType<RequestOutcome.Rejected>(cause.Rejection);
    }

    private void Start(ulong seed = 1, Limits? limits = null)
    {
        var options = SimulatedClusterOptions.Create(3, seed).WithStateMachine(new Importer());
        options = options with
        {
            Protocol = options.Protocol with { SessionLifetime = 10 * Second, Limits = limits ?? new() { MaxNamedStreams = 1 } },
            CustomizeNode = node => node with { RequestTimeout = 2 * Second },
        };
        cluster?.Dispose();
        cluster = new SimulatedCluster(options, scheduler).Start();
        cluster.RunFor(Second);
    }

    private PlainNode<Table, int, int> GetNode(NodeId id) => cluster.GetPlainNode<Table, int, int>(id);

    private void SlowDownDisks(TimeSpan delay)
    {
        foreach (var node in cluster.Nodes) cluster.SlowDownStorage(node, delay);
    }

    private IObservable<int> Import(PlainNode<Table, int, int> node) => node.ProposeResumable("import", applied =>
    {
        starts.Add(applied);
        return Observable.Interval(Millisecond, scheduler).Select(offset => (int)(applied + offset)).TakeWhile(row => row < Rows);
    });

    private int Run(IObservable<int> results) => cluster.Await(results.Count().ToTask());

    private int Enumerate(IAsyncEnumerable<int> results, CancellationToken cancellationToken)
    {
        var run = results.GetAsyncEnumerator(cancellationToken);
        var count = 0;
        while (cluster.Await(run.MoveNextAsync())) count++;
        return count;
    }

    private void AssertImported()
    {
        cluster.RunFor(Second);        // for late copies
        Assert.Equal(new Table(Rows, IsInOrder: true), cluster.Await(GetNode(cluster.Nodes[0]).ReadAsync(table => table)));
    }

    /// <summary>How many rows were applied, and whether they were 0, 1, 2 and so on.</summary>
    private sealed record Table(int Count, bool IsInOrder);

    private sealed class Importer : PlainStateMachine<Table, int, int>
    {
        public const int Ignored = -1, Throws = -2;

        public override Table InitialState => new(0, IsInOrder: true);

        public override (Table State, int Result) Apply(Table table, int row, ApplyContext context) => row switch
        {
            Ignored => (table, row),
            Throws => throw new FormatException(),
            _ => (new(table.Count + 1, table.IsInOrder && row == table.Count), row),
        };
    }
}
