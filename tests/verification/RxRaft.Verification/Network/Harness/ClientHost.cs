using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>A process with a shipped remote client.</summary>
internal abstract class ClientHost(World world, int number) : Host(world, number)
{
    public List<ConnectionStatus> Changes { get; } = [];

    public List<string> CertificateProblems { get; } = [];

    public override void Stop()
    {
        if (Process.IsRunning) CheckDisposal(DisposeClient().AsTask());
    }

    protected abstract ValueTask DisposeClient();

    protected RaftClientOptions CreateOptions(int[] hosts, double? timeout) => new()
    {
        Cluster = World.ClusterName,
        Addresses = [.. hosts.Select(host => $"{World.GetAddress(host)}")],
        AllowPlaintext = true,
        Network = Process,
        SilenceTimeout = TimeSpan.FromMilliseconds(World.Plan.Silence),
        RequestTimeout = timeout is { } limit ? TimeSpan.FromMilliseconds(limit) : Timeout.InfiniteTimeSpan,
        OnCertificateProblem = CertificateProblems.Add,
        OnConnectionChanged = change =>
        {
            Changes.Add(change);
            World.Log($"{Process.Host} {change}");
            if (Changes.Count == 1) throw new IOException("A logger that fails must get the later changes");
        },
    };
}

/// <summary>A client of the <see cref="Counter"/>.</summary>
internal sealed class CounterClient : ClientHost
{
    public CounterClient(World world, int number, int[] hosts, double? timeout = null, Counter? version = null) : base(world, number)
    {
        Connection = RaftClient.Connect(CreateOptions(hosts, timeout), version ?? Counter.Plain);
        Remote = new(Connection.GetClient<Padded>());
    }

    public RaftClient Connection { get; }

    public PlainClient<Padded, Padded, Padded> Remote { get; }

    /// <summary>0 if it has none.</summary>
    public int Node => (int)Connection.CurrentNode.GetValueOrDefault().Value;

    public Task<Padded> Propose(int padding = 0) => Remote.ProposeAsync(new(World.NextNumber(), padding));

    protected override ValueTask DisposeClient() => Connection.DisposeAsync();
}
