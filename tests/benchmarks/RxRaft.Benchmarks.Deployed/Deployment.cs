using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Reactive.Linq;

namespace RxRaft.Benchmarks.Deployed;

/// <summary>Three server processes with mutual TLS and files on disk, and one client. Only for Linux: it reads <c>/proc</c>.</summary>
internal abstract class Deployment : IAsyncDisposable
{
    private readonly string root = Directory.CreateTempSubdirectory("rxraft-deployed-").FullName;
    private readonly List<Process> servers = [];

    protected Deployment() => Certificates = Certificates.Create(CreateFolder("tls"));

    protected static int[] Ids => [1, 2, 3];

    protected Certificates Certificates { get; }

    /// <summary>Two for each server. They are below those that the system gives to outbound connections.</summary>
    private int[] Ports { get; } = [.. Enumerable.Range(Random.Shared.Next(20_000, 30_000), 1_000).Where(IsFree).Take(6)];

    public Task StartAsync()
    {
        foreach (var id in Ids)
        {
            var server = DescribeServer(id, CreateFolder($"{id}"));
            servers.Add(Process.Start(server)!);
        }

        return ConnectAsync();
    }

    /// <summary>Completes when the write is durable and applied. One thread at a time starts writes.</summary>
    public abstract Task WriteAsync(Put put);

    /// <summary>Connects further clients, each of which subscribes to all changes.</summary>
    public virtual Task AddSubscribersAsync(int count) => throw new NotSupportedException("Only RxRaft is measured with subscribers");

    /// <summary>Returns the costs since the servers started.</summary>
    public CostSample ReadTotals() => new()
    {
        ProcessorMs = servers.Sum(server => server.TotalProcessorTime.TotalMilliseconds),
        WrittenBytes = servers.Sum(server => ReadCounter(server, "io", "write_bytes")),
        ResidentBytes = servers.Max(server => ReadCounter(server, "status", "VmRSS")) * 1024,
        Threads = servers.Max(server => ReadCounter(server, "status", "Threads")),
        Handles = servers.Max(server => Directory.GetFileSystemEntries($"/proc/{server.Id}/fd").Length),
        DiskBytes = Ids.Max(GetDiskBytes),
    };

    public virtual async ValueTask DisposeAsync()
    {
        foreach (var server in servers) server.Kill();
        foreach (var server in servers) await server.WaitForExitAsync();
        Directory.Delete(root, recursive: true);
    }

    protected static ProcessStartInfo DescribeHost(params string[] arguments) => new(Environment.ProcessPath!, ["serve", .. arguments]);

    protected abstract ProcessStartInfo DescribeServer(int id, string dataDirectory);

    protected abstract Task ConnectAsync();

    protected string GetAddress(int id) => $"127.0.0.1:{Ports[id - 1]}";

    protected string GetSecondAddress(int id) => $"127.0.0.1:{Ports[id + 2]}";

    private static long ReadCounter(Process server, string file, string name)
    {
        var line = File.ReadLines($"/proc/{server.Id}/{file}").First(line => line.StartsWith(name, StringComparison.Ordinal));
        return long.Parse([.. line.Where(char.IsDigit)], CultureInfo.InvariantCulture);
    }

    private static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <remarks>The server may delete a file at any time.</remarks>
    private long GetDiskBytes(int id) => new DirectoryInfo(Path.Combine(root, $"{id}"))
        .GetFiles("*", SearchOption.AllDirectories).Sum(file => file.Exists ? file.Length : 0);

    private string CreateFolder(string name) => Directory.CreateDirectory(Path.Combine(root, name)).FullName;
}

/// <summary>Three hosts without any service.</summary>
internal sealed class EmptyDeployment : Deployment
{
    public override Task WriteAsync(Put put) => Task.CompletedTask;

    protected override ProcessStartInfo DescribeServer(int id, string dataDirectory) => DescribeHost("host");

    /// <remarks>About as long as the others need for their first write.</remarks>
    protected override async Task ConnectAsync() => await Observable.Timer(TimeSpan.FromSeconds(3));
}
