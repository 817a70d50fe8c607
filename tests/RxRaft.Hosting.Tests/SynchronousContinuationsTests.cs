using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

public sealed class SynchronousContinuationsTests
{
    [Theory]
    [InlineData("false", false)]
    [InlineData("true", true)]
    public async Task Callers_continue_on_a_thread_of_the_node_only_if_this_is_allowed(string allowed, bool isNodeThread)
    {
        using var stateMachine = new GatedStateMachine();
        await using var hosts = await TestHosts.Start(
            1, (builder, raft) => builder.Services.AddRaft(raft, stateMachine), ("AllowSynchronousContinuations", allowed));

        // After this the client has a session, so that the next ProposeAsync returns only when the command was proposed.
        stateMachine.Gate.Set();
        await WaitOutsideNode(hosts.GetNode().ProposeAsync("a"));

        // The gate ensures that the continuation is added before the command completes.
        stateMachine.Gate.Reset();
        var threadName = hosts.GetNode().ProposeAsync("b").ContinueWith(
            _ => Thread.CurrentThread.Name, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        stateMachine.Gate.Set();

        Assert.Equal(isNodeThread, await WaitOutsideNode(threadName) is "raft S1 state machine");
    }

    /// <summary>Waits for a task and leaves the thread of the node, on which the test could not stop the host.</summary>
    private static async Task<T> WaitOutsideNode<T>(Task<T> task)
    {
        var result = await task.WaitAsync(TestHosts.MaxWait);
        await Task.Yield();
        return result;
    }

    /// <summary>Applies commands only while its gate is open.</summary>
    private sealed class GatedStateMachine : IStateMachine<Arr<string>, string, int>, IDisposable
    {
        public ManualResetEventSlim Gate { get; } = new();

        public Arr<string> InitialState => ListStateMachine.Instance.InitialState;

        public ISerializer<Arr<string>> StateSerializer => ListStateMachine.Instance.StateSerializer;

        public ISerializer<string> CommandSerializer => ListStateMachine.Instance.CommandSerializer;

        public ISerializer<int> ResultSerializer => ListStateMachine.Instance.ResultSerializer;

        public (Arr<string> State, int Result) Apply(Arr<string> state, string command, ApplyContext context)
        {
            Gate.Wait();
            return ListStateMachine.Instance.Apply(state, command, context);
        }

        public void Dispose() => Gate.Dispose();
    }
}
