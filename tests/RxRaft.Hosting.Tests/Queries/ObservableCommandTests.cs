using System.Collections.Generic;
using System.Reactive;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;

namespace RxRaft.Hosting.Queries;

public sealed class ObservableCommandTests : WalletCluster
{
    public ObservableCommandTests() => Start(Mode.Simulation);

    private long Paid => GetNode(Leader).LatestState.State.Get(1);

    [Theory, InlineData(false), InlineData(true)]
    public void Only_the_first_subscription_proposes_the_command(bool isRemote)
    {
        var payment = Use(isRemote, wallets => wallets.Propose(new Pay(1)));
        Advance(1);
        Assert.Equal(0, Paid);

        var results = Cluster.Await(Use(isRemote, _ => payment.Merge(payment).Repeat(3).Count().ToTask()));

        Assert.Equal((6, 1), (results, Paid));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Two_observables_with_one_key_apply_one_command(bool isRemote)
    {
        Cluster.Await(Use(isRemote, wallets => Observable.Defer(() => wallets.Propose(new Pay(1), "key")).Repeat(2).ToTask()));

        Assert.Equal(1, Paid);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Retry_applies_the_command_once_after_several_request_timeouts(bool isRemote)
    {
        var timeouts = new List<RequestFailure>();
        var payment = PayWhileFrozen(isRemote).Do(_ => { }, error => timeouts.Add(((RaftRequestException)error).Failure));
        var result = Use(isRemote, _ => payment.Retry().ToTask());

        Advance(50);

        Assert.True(result.IsCompletedSuccessfully);
        Assert.Equal([RequestFailure.Unknown, RequestFailure.Unknown, RequestFailure.Unknown], timeouts);
        Assert.Equal(1, Paid);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Retry_that_comes_too_late_fails_and_sends_nothing(bool isRemote)
    {
        var payment = PayWhileFrozen(isRemote);
        Attempt(isRemote, payment);
        Advance(50);

        var late = Attempt(isRemote, payment);
        Advance(1);

        Assert.Contains("will not send the command again", Assert.Single(late).Exception?.Message);
        Assert.Equal(1, Paid);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Command_that_has_had_no_effect_is_proposed_again_at_any_later_time(bool isRemote)
    {
        foreach (var node in Cluster.Nodes) Cluster.Network.IsolateNode(node);
        var payment = Use(isRemote, wallets => wallets.Propose(new Pay(1)));
        var first = Attempt(isRemote, payment);
        Advance(15);
        Cluster.Network.HealAll();
        Advance(60);
        Assert.Equal((RequestFailure.Unavailable, 0), (((RaftRequestException)first[0].Exception!).Failure, Paid));

        Attempt(isRemote, payment);
        Advance(1);

        Assert.Equal(1, Paid);
    }

    /// <summary>Returns a payment that will reach the log, but get no answer for 35 s.</summary>
    private IObservable<int> PayWhileFrozen(bool isRemote)
    {
        Cluster.Await(Use(isRemote, wallets => wallets.ProposeAsync(new Audit())));
        foreach (var node in Cluster.Nodes) Cluster.FreezeStateMachine(node, TimeSpan.FromSeconds(35));
        return Use(isRemote, wallets => wallets.Propose(new Pay(1)));
    }

    private List<Notification<int>> Attempt(bool isRemote, IObservable<int> payment) => Use(isRemote, _ => Collect(payment.Materialize()));
}
