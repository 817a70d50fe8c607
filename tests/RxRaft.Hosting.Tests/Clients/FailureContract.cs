using System.Linq;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Reactive.Testing;
using RxRaft.Testing;
using SumClient = RxRaft.TestSupport.PlainClient<double, double, double>;

namespace RxRaft.Client;

/// <summary>Failures, timeouts, cancellation and disposal are the same at a node, at its hosted client and at a remote client.</summary>
public abstract class FailureContract : IDisposable
{
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10), Second = TimeSpan.FromSeconds(1);
    private static readonly RaftQuery<double, double, double> Plus = new("plus", (sum, number) => sum + number);

    private readonly SimulatedCluster cluster;
    private readonly SimulatedClient? remote;
    private readonly NodeId leader;
    private readonly SumClient client;

    protected FailureContract(Func<IServiceProvider, SumClient> getClient, bool isRemote = false)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1) with { MaxClockDrift = 0 };
        var sum = new Sum { GivenQueries = [Plus] };
        cluster = new(
            options.WithServices((_, services) => services.AddRaft(_ => { }).AddStateMachine(sum).ServeClients()), new TestScheduler());
        cluster.Start();
        if (isRemote) remote = cluster.AddClient("client", services => services.AddRaftClient(_ => { }).AddStateMachine(sum));
        cluster.RunFor(3 * Second);
        leader = cluster.Leader!.Value;
        client = Invoke(getClient);
        Await(() => client.ProposeAsync(1));
    }

    public void Dispose()
    {
        cluster.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Value_that_cannot_be_serialized_is_a_wrong_argument()
    {
        Assert.Equal("command", Fails<ArgumentException>(() => client.ProposeAsync(double.NaN)).ParamName);
        Assert.Equal("argument", Fails<ArgumentException>(() => client.ReadAsync(Plus.For(double.NaN))).ParamName);
        Assert.Equal(1, ReadSum());
    }

    [Fact]
    public void Empty_key_is_a_wrong_argument() => Fails<ArgumentException>(() => client.ProposeAsync(1, ""));

    [Fact]
    public void Command_for_which_Apply_throws_is_safe_to_retry()
    {
        var failure = Fails<CommandFailedException>(() => client.ProposeAsync(-1));

        Assert.Equal((true, "negative", 1), (failure.IsRetrySafe, failure.Message, ReadSum()));
    }

    [Fact]
    public void Rejection_has_a_cause_and_is_safe_to_retry()
    {
        var failure = Fails<RaftRequestException>(() => client.ReadAsync(new RaftQuery<double, double>("other", sum => sum)));

        Assert.Equal((RequestFailure.Rejected, RejectionCause.InvalidRequest, true), (failure.Failure, failure.Cause, failure.IsRetrySafe));
    }

    [Fact]
    public void Read_times_out_after_RequestTimeout_and_is_safe_to_retry()
    {
        CutAllLinks();
        var start = cluster.Now;

        var failure = Fails<RaftRequestException>(() => client.ReadStateAsync());

        Assert.Equal((RequestFailure.Unavailable, true), (failure.Failure, failure.IsRetrySafe));
        Assert.InRange(cluster.Now - start, RequestTimeout, RequestTimeout + Second);
    }

    [Fact]
    public void Command_that_times_out_in_the_log_of_a_leader_is_not_safe_to_retry()
    {
        CutAllLinks();

        var failure = Fails<RaftRequestException>(() => client.ProposeAsync(1));

        Assert.Equal((RequestFailure.Unknown, false), (failure.Failure, failure.IsRetrySafe));
    }

    [Fact]
    public void Command_that_times_out_without_a_leader_is_safe_to_retry_and_is_never_applied()
    {
        CutAllLinks();
        cluster.RunFor(5 * Second);

        var failure = Fails<RaftRequestException>(() => client.ProposeAsync(1));
        cluster.Network.HealAll();
        cluster.RunFor(5 * Second);

        Assert.Equal((RequestFailure.Unavailable, true, 1), (failure.Failure, failure.IsRetrySafe, ReadSum()));
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(1, false)]
    public void Failed_stream_is_safe_to_retry_only_if_it_has_applied_nothing(double first, bool isSafe)
    {
        double[] commands = [first, -1];

        var failure = Fails<CommandStreamException>(() => client.ProposeInOrder(commands.ToAsyncEnumerable()).CountAsync().AsTask());

        Assert.Equal(isSafe, failure.IsRetrySafe);
    }

    [Fact]
    public void Exception_of_the_source_cannot_make_a_stream_look_safe_to_retry()
    {
        var ofSource = new RaftRequestException(RequestFailure.Unavailable, "a read has timed out");
        var commands = AsyncEnumerable.Range(0, 2).Select(number => number == 0 ? 1.0 : throw ofSource);

        var failure = Fails<CommandStreamException>(() => client.ProposeInOrder(commands).CountAsync().AsTask());

        Assert.Equal((false, ofSource), (failure.IsRetrySafe, failure.InnerException));
    }

    [Fact]
    public void Call_with_a_cancelled_token_has_no_effect()
    {
        var cancelled = new CancellationToken(canceled: true);

        Task[] calls = [.. StartWaitingCalls(cancelled), Invoke(_ => client.Client.ReadStaleAsync(Plus.For(0), cancelled))];
        cluster.RunFor(Second);

        Assert.All(calls, call => Assert.True(call.IsCanceled));
        Assert.Equal(1, ReadSum());
    }

    [Fact]
    public void Cancellation_ends_waiting_calls_with_the_token_of_the_caller()
    {
        using var cancellation = new CancellationTokenSource();
        CutAllLinks();
        var calls = StartWaitingCalls(cancellation.Token);
        cluster.RunFor(Second);

        cancellation.Cancel();

        foreach (var call in calls)
        {
            var failure = Assert.ThrowsAny<OperationCanceledException>(() => cluster.Await(call, Second / 10));
            Assert.Equal(cancellation.Token, failure.CancellationToken);
        }
    }

    [Fact]
    public void Disposal_ends_waiting_and_later_calls()
    {
        CutAllLinks();
        var calls = StartWaitingCalls(CancellationToken.None);
        cluster.RunFor(Second);

        DisposeOwner();

        foreach (var call in calls) Assert.Throws<ObjectDisposedException>(() => cluster.Await(call, Second));
        Assert.IsType<ObjectDisposedException>(client.ProposeAsync(1).Exception?.InnerException);
    }

    [Fact]
    public void Disposal_completes_observations()
    {
        var completed = 0;
        Invoke(_ => client.States.Count().Merge(client.ObserveFeed().Count()).Subscribe(_ => completed++));
        cluster.RunFor(Second);

        DisposeOwner();

        Assert.Equal(2, completed);
    }

    private T Invoke<T>(Func<IServiceProvider, T> call) => remote is null ? cluster.Invoke(leader, call) : cluster.Invoke(remote, call);

    private T Await<T>(Func<Task<T>> call) => cluster.Await(Invoke(_ => call()));

    private T Fails<T>(Func<Task> call) where T : Exception => Assert.Throws<T>(() => cluster.Await(Invoke(async _ => await call())));

    private double ReadSum() => Await(() => client.ReadStateAsync());

    private Task[] StartWaitingCalls(CancellationToken token) => Invoke<Task[]>(_ =>
    [
        client.ProposeAsync(1, token), client.ProposeAsync(1, "key", token), client.ReadStateAsync(token),
        client.ReadAsync(Plus.For(0), token), client.Client.ForgetStreamAsync("file", token),
    ]);

    /// <summary>The client keeps its connections.</summary>
    private void CutAllLinks()
    {
        foreach (var from in cluster.Nodes)
            foreach (var to in cluster.Nodes.Except([from])) cluster.Network.BlockLink(from, to);
    }

    private void DisposeOwner()
    {
        _ = Invoke(services => RaftClient.Find(client.Client)?.DisposeAsync().AsTask() ?? services.GetNode().DisposeAsync().AsTask());
        cluster.RunFor(Second);
    }

    private sealed class Sum : PlainStateMachine<double, double, double>
    {
        public override double InitialState => 0;

        public override (double State, double Result) Apply(double state, double command, ApplyContext context) =>
            command < 0 ? throw new FormatException("negative") : (state + command, state + command);
    }
}

public sealed class NodeFailureTests() : FailureContract(services => services.GetPlainNode<double, double, double>());

public sealed class HostedClientFailureTests() : FailureContract(services => services.GetPlainClient<double, double, double>());

public sealed class RemoteClientFailureTests()
    : FailureContract(services => services.GetPlainClient<double, double, double>(), isRemote: true);
