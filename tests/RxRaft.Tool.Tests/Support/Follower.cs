using System.Linq;
using System.Threading;
using RxRaft.Storage;

namespace RxRaft.Tool;

/// <summary>A running <c>rxraft backup --follow</c>, with the addresses of all replicas.</summary>
internal sealed class Follower : IAsyncDisposable
{
    private readonly CancellationTokenSource interrupt = new();
    private readonly StringWriter errors = new();
    private readonly Replicas replicas;
    private readonly Task<int> run;

    public Follower(Replicas replicas)
    {
        this.replicas = replicas;
        var urls = string.Join(',', replicas.Ids.Select(replicas.GetUrl));
        string[] args = ["backup", Directory, "--follow", "--url", urls, "--token-file", replicas.GetPath("token")];
        run = Task.Run(() => Program.RunAsync(args, TextWriter.Null, TextWriter.Synchronized(errors), interrupt.Token));
    }

    public string Directory => replicas.GetPath("backups");

    /// <summary>Waits until a restore would have all entries that are committed now.</summary>
    public Task WaitUntilCurrent()
    {
        var state = replicas.Nodes.Select(id => replicas.GetNode(id).State).MaxBy(node => node.CommitIndex)!;
        return WaitUntil(() => run.IsCompleted
            ? throw new InvalidOperationException($"{errors}")
            : System.IO.Directory.Exists(Directory) && BackupChain.ListAll(Directory) is [.., { Bases: not [] } chain]
                && chain.FindLastBlock() is { } last
                && last.Start.Cluster == state.Configuration.Metadata.Identity && last.Last.Index >= state.CommitIndex);
    }

    public async ValueTask DisposeAsync()
    {
        await interrupt.CancelAsync();
        Assert.True(await run.WaitAsync(MaxWait) == 0, $"{errors}");
        interrupt.Dispose();
        await errors.DisposeAsync();
    }
}
