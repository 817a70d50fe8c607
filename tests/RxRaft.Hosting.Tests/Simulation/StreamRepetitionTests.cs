using System.Collections.Generic;
using System.Linq;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;
using System.Threading.Tasks;
using ICounter = RxRaft.TestSupport.PlainClient<int, int, int>;

namespace RxRaft.Hosting.Simulation;

/// <summary>A stream that runs again applies no command twice, and drops none.</summary>
public sealed class StreamRepetitionTests : IDisposable
{
    private readonly ClientCluster test = new();
    private object caller;

    public StreamRepetitionTests() => caller = test.Connect();

    private int Total => test.Await(Use(counter => counter.ReadStateAsync()));

    public void Dispose() => test.Dispose();

    [Fact]
    public void Retry_after_applied_commands_proposes_nothing()
    {
        var commands = Observable.Range(1, 3).Concat(Observable.Throw<int>(new FormatException()));

        var failure = test.AwaitFailure<InvalidOperationException>(Use(counter => counter.ProposeInOrder(commands).Retry(3).ToTask()));

        Assert.Contains("use ProposeResumable", failure.Message);
        Assert.IsType<FormatException>(failure.InnerException);
        Assert.Equal(6, Total);
    }

    [Fact]
    public void Retry_after_a_failure_without_an_effect_proposes_the_commands()
    {
        var attempts = 0;
        var commands = Observable.Defer(() => ++attempts < 3 ? Observable.Throw<int>(new FormatException()) : Observable.Range(1, 3));

        Assert.Equal(6, test.Await(Use(counter => counter.ProposeInOrder(commands).Retry(3).ToTask())));
    }

    [Fact]
    public void Retry_without_a_count_does_not_spin()
    {
        var results = Use(counter => counter.ProposeInOrder(Observable.Range(1, 3)));
        test.Await(Use(_ => results.ToTask()));
        var errors = new List<Exception>();

        using (Use(_ => results.Do(_ => { }, errors.Add).Retry().Subscribe())) test.Advance(1);

        Assert.InRange(errors.Count, 2, 6);
        Assert.Equal(6, Total);
    }

    [Fact]
    public void Second_enumeration_is_refused()
    {
        var results = Use(counter => counter.ProposeInOrder(AsyncEnumerable.Range(1, 3)));
        var first = Use(_ => results.GetAsyncEnumerator());
        test.Await(Use(_ => first.MoveNextAsync().AsTask()));

        Assert.Throws<InvalidOperationException>(() => results.GetAsyncEnumerator());
    }

    [Theory]
    [InlineData(true, new[] { 10, 20, 30, 40 })]
    [InlineData(false, new[] { 10, 20, 30, 40 })]
    [InlineData(true, new[] { 1, 2 })]
    public void Name_of_another_sequence_is_refused(bool isRemote, int[] other)
    {
        if (!isRemote) caller = test.Follower;
        test.Await(Import([1, 2, 3]));

        var failure = test.AwaitFailure<CommandStreamException>(Import(other));

        Assert.Equal(RejectionCause.StreamMismatch, Assert.IsType<RaftRequestException>(failure.InnerException).Cause);
        Assert.Equal(6, Total);
    }

    [Fact]
    public void Sequence_may_grow_at_its_end_also_after_a_restart()
    {
        test.Await(Import([1, 2, 3]));
        test.InterruptCluster(seconds: 1);

        Assert.Equal([10, 15], test.Await(Import([1, 2, 3, 4, 5])));
        Assert.Empty(test.Await(Import([1, 2, 3, 4, 5])));
    }

    private T Use<T>(Func<ICounter, T> call) => test.Use(caller, call);

    private Task<int[]> Import(int[] amounts) =>
        Use(counter => counter.ProposeResumable("import", count => amounts.Skip((int)count).ToObservable()).ToArray().ToTask());
}
