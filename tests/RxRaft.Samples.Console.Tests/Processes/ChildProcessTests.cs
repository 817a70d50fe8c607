using System.IO;
using System.Net;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Samples;

public sealed class ChildProcessTests : IDisposable
{
    private readonly string root = Directory.CreateTempSubdirectory("rxraft-child-").FullName;

    [Fact]
    public async Task Description_is_readable_while_the_process_is_killed_and_restarted()
    {
        var address = new IPEndPoint(IPAddress.Loopback, FreePorts.GetPorts(1)[0]);
        var cluster = new NodeAddresses { [new(1)] = address };
        var child = new ChildNode(new(new NodeId(1), cluster, address, root), report: (_, _) => { });
        var isDone = false;
        var reader = Task.Factory.StartNew(
            () =>
            {
                while (!Volatile.Read(ref isDone)) Assert.StartsWith("S1 ", $"{child}", StringComparison.Ordinal);
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        for (var run = 0; run < 10; run++)
        {
            child.Start(commands: []);
            child.Kill();
            await child.StopAsync(TimeSpan.FromMinutes(1));
        }

        Volatile.Write(ref isDone, true);
        await reader;
        Assert.EndsWith($"exited {Programs.KilledExitCode}", $"{child}", StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(root, recursive: true);
}
