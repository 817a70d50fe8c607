using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A single node on real threads that gets one command after the other while a test watches an alarm.</summary>
internal sealed class SteadyCommands(ITransport transport, IStorage storage) : IAsyncDisposable
{
    private readonly CancellationTokenSource timeout = new(TimeSpan.FromMinutes(1));
    private readonly PlainNode<Arr<string>, string, int> node = new(RaftNode.Start(new()
    {
        Id = transport.NodeId,
        InitialConfiguration = ClusterConfiguration.Of(1),
        Transport = transport,
        Storage = storage,
        Protocol = ProtocolOptions.Paper,
        RequestTimeout = Timeout.InfiniteTimeSpan,
    }, ListStateMachine.Instance));

    public Task ExpectNoAlarm(AlarmKind kind) => ExpectAfterEachCommand(kind, isRaised: false);

    public async Task ExpectLastingAlarm(AlarmKind kind)
    {
        while (!node.Node.State.HasAlarm(kind)) await node.ProposeAsync("a", timeout.Token);
        await ExpectAfterEachCommand(kind, isRaised: true);
    }

    public ValueTask DisposeAsync()
    {
        timeout.Dispose();
        return node.DisposeAsync();
    }

    private async Task ExpectAfterEachCommand(AlarmKind kind, bool isRaised)
    {
        for (var i = 0; i < 50; i++)
        {
            await node.ProposeAsync("a", timeout.Token);
            Assert.Equal(isRaised, node.Node.State.HasAlarm(kind));
        }
    }
}
