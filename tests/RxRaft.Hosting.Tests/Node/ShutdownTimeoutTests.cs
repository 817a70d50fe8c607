using System.Buffers;
using System.IO;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Hosting;

/// <summary>A host stops within its shutdown timeout, even if its state machine hangs.</summary>
public sealed class ShutdownTimeoutTests : IAsyncDisposable
{
    private readonly string dataDirectory = Directory.CreateTempSubdirectory("rxraft-hosting-").FullName;
    private readonly HangingStateMachine stateMachine = new();

    /// <summary>Lets the state machine continue, and waits until the abandoned node has released its storage.</summary>
    public async ValueTask DisposeAsync()
    {
        stateMachine.Operation.Release();
        await WaitUntil(() => !IsStorageInUse());
        Directory.Delete(dataDirectory, recursive: true);
    }

    [Fact]
    public async Task Host_stops_while_a_command_hangs()
    {
        await using var hosts = await StartHost();
        var node = hosts.GetListNode();
        for (var i = 0; i < 100; i++) await node.ProposeAsync("a").WaitAsync(MaxWait);

        // A caller may have to apply its own command, so it needs another thread.
        var proposal = Task.Run(() => node.ProposeAsync(HangingStateMachine.HangingCommand));
        stateMachine.Operation.WaitUntilStarted();
        await StopHost(hosts);

        stateMachine.Operation.Release();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => proposal.WaitAsync(MaxWait));
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Host_does_not_use_its_whole_timeout_for_a_known_stall()
    {
        await using var hosts = await StartHost();
        _ = hosts.GetListNode().ProposeAsync(HangingStateMachine.HangingCommand);
        await hosts.GetListNode().Node.Alarms.FirstAsync(alarms => alarms.Count > 0).Timeout(MaxWait);

        await Task.Run(() => hosts.First.StopAsync()).WaitAsync(TimeSpan.FromSeconds(15));      // the host would wait for 30 s
    }

    [Fact]
    public async Task Host_stops_while_a_snapshot_hangs()
    {
        stateMachine.HangsInSnapshots = true;
        await using var hosts = await StartHost($"DataDirectory={dataDirectory}", "Snapshots:Entries=5");
        for (var i = 0; i < 10; i++) await hosts.GetListNode().ProposeAsync("a").WaitAsync(MaxWait);
        stateMachine.Operation.WaitUntilStarted();

        await StopHost(hosts);
    }

    private Task<HostCluster> StartHost(params string[] options) =>
        HostCluster.StartNew(1, (builder, raft) => builder.Services.AddRaft(raft).AddStateMachine(stateMachine), options);

    private static async Task StopHost(HostCluster hosts)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(0.5));
        await hosts.First.StopAsync(timeout.Token).WaitAsync(MaxWait);
        Assert.Contains(hosts.GetLogRecords(), record => record.Message.StartsWith("S1 did not stop in time", StringComparison.Ordinal));
    }

    private bool IsStorageInUse()
    {
        try
        {
            FileStorage.Open(dataDirectory, new ClusterName("test"), new NodeId(1)).Dispose();
            return false;
        }
        catch (StorageUnusableException)
        {
            return true;
        }
    }

    /// <summary>Hangs while it applies a certain command, or while it writes a state that is not empty into a snapshot.</summary>
    private sealed class HangingStateMachine : PlainStateMachine<Arr<string>, string, int>, ISerializer<Arr<string>>
    {
        public const string HangingCommand = "hang";

        /// <summary>The operation that hangs.</summary>
        public BlockingWork Operation { get; } = new();

        public bool HangsInSnapshots { get; set; }

        public override Arr<string> InitialState => ListStateMachine.Instance.InitialState;

        public override ISerializer<Arr<string>> StateFormat => this;

        public override ISerializer<string> CommandFormat => ListStateMachine.Instance.CommandFormat;

        public override ISerializer<int> ResultFormat => ListStateMachine.Instance.ResultFormat;

        public override (Arr<string> State, int Result) Apply(Arr<string> state, string command, ApplyContext context)
        {
            if (command == HangingCommand) Operation.Run();
            return ListStateMachine.Instance.Apply(state, command, context);
        }

        public void Serialize(Arr<string> value, IBufferWriter<byte> writer)
        {
            if (HangsInSnapshots && !value.IsEmpty) Operation.Run();
            ListStateMachine.Instance.StateFormat.Serialize(value, writer);
        }

        public Arr<string> Deserialize(ReadOnlyMemory<byte> bytes) => ListStateMachine.Instance.StateFormat.Deserialize(bytes);
    }
}
