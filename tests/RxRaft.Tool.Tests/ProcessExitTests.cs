using System.Collections.Concurrent;
using System.Linq;
using System.Net;
using System.Net.Sockets;
using System.Reflection;

namespace RxRaft.Tool.Tests;

/// <summary>What a supervisor sees of a replica with singleton services. That needs a child process.</summary>
public sealed class ProcessExitTests : IDisposable
{
    private static readonly string Service =
        typeof(ProcessExitTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(data => data.Key == "Service").Value!;

    private readonly string folder = Directory.CreateTempSubdirectory("rxraft-exit-").FullName;

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Lost_lease_ends_a_real_process_with_code_1_and_one_line()
    {
        var address = FreePorts.GetEndPoint();
        var errors = new ConcurrentQueue<string>();
        using var work = new UdpClient(new IPEndPoint(IPAddress.Loopback, port: 0));
        using var voter = new TestProcess(
            CreateCommand("Raft:Id=1", $"Raft:Listen={address}", $"Raft:Peers:1={address}", $"Raft:DataDirectory={folder}"));
        using var replica = new TestProcess(CreateCommand($"Raft:Addresses:0={address}", $"Record={work.Client.LocalEndPoint}")
            .WithStandardErrorPipe(CliWrap.PipeTarget.ToDelegate(errors.Enqueue)));
        var started = work.ReceiveAsync();
        await Task.WhenAny(started, voter.Exited, replica.WaitForExit());
        Assert.True(started.IsCompletedSuccessfully, $"No service has started:\n{voter.GetText()}\n{replica.GetText()}");

        voter.Kill();

        Assert.Equal(1, await replica.WaitForExit());
        Assert.Single(errors, line => line.Contains("their successor: it has lost its lease", StringComparison.Ordinal));
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    private static CliWrap.Command CreateCommand(params string[] settings) =>
        Programs.Dotnet([Service, "Version=singletons", "urls=http://127.0.0.1:0", "Raft:Cluster=exit", .. settings]);
}
