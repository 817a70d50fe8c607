using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Net.Sockets;
using System.Text;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <param name="Status">The HTTP status; 0 if there was no answer.</param>
/// <param name="Text">The body, or the error.</param>
internal sealed record ServiceAnswer(int Status, string Text);

/// <summary>One node of the service: its ports, directory and log, and the process that currently runs it.</summary>
/// <param name="id">From 1.</param>
/// <param name="ports">Free ports on the loopback address.</param>
/// <param name="program">The assembly of the service.</param>
/// <param name="directory">Gets the node's data directory and its log.</param>
internal sealed class ServiceNode(int id, (int Raft, int Http) ports, string program, string directory) : IDisposable
{
    /// <summary>Short enough that a client has time to try another node. All timeouts of the algorithm have their defaults.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    private readonly ConcurrentQueue<string> log = new();
    private readonly Dictionary<ServiceNode, Relay> relays = [];
    private readonly HttpClient client = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new($"http://127.0.0.1:{ports.Http}"),
        Timeout = RequestTimeout * 1.5,
    };

    private Process? process;

    /// <summary>The output of all processes of this node so far.</summary>
    public IReadOnlyCollection<string> Log => log;

    /// <summary>Null while the process runs.</summary>
    public int? ExitCode => process is { HasExited: true } ? process.ExitCode : null;

    private int Id => id;

    private int RaftPort => ports.Raft;

    /// <summary>Returns the relay through which this node connects to another one.</summary>
    public Relay GetRelayTo(ServiceNode peer) => relays.GetValueOrDefault(peer) ?? (relays[peer] = new(peer.RaftPort));

    public void Start(int version, IEnumerable<ServiceNode> cluster)
    {
        string[] arguments =
        [
            program, $"--Version={version}", $"--urls={client.BaseAddress}", "--shutdownTimeoutSeconds=4",
            "--Raft:Cluster=ledger", $"--Raft:Id={id}", $"--Raft:Listen=127.0.0.1:{RaftPort}", $"--Raft:RequestTimeout={RequestTimeout}",
            $"--Raft:DataDirectory={Path.Combine(directory, $"{this}")}",
            "--Raft:Snapshots:Entries=300",                 // so that version 2 starts from snapshots of version 1
            .. cluster.Select(peer => $"--Raft:Peers:{peer.Id}={GetRelayTo(peer).EndPoint}"),
        ];
        process?.Dispose();
        process = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = Path.GetDirectoryName(program),
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        process.OutputDataReceived += (_, line) => log.Enqueue(line.Data ?? "");
        process.ErrorDataReceived += (_, line) => log.Enqueue(line.Data ?? "");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public void BeginShutdown() => process!.StandardInput.Close();

    /// <summary>Opens a response that never ends, so that the web server uses up the shutdown timeout.</summary>
    public Task<Stream> OpenEventStreamAsync() => client.GetStreamAsync("/events");

    /// <summary>Proposes a command. The id of the booking is also the idempotency key.</summary>
    public Task<ServiceAnswer> BookAsync(string type, string bookingId, long euros) =>
        SendAsync($"/bookings?key={bookingId}", $$"""{"$type":"{{type}}","id":"{{bookingId}}","euros":{{euros}}}""");

    /// <summary>Sends a GET request, or a POST request if there is a body.</summary>
    public async Task<ServiceAnswer> SendAsync(string path, string? body = null)
    {
        try
        {
            using var response = await (body is null
                ? client.GetAsync(path)
                : client.PostAsync(path, new StringContent(body, Encoding.UTF8, "application/json")));
            return new((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException or SocketException)
        {
            return new(0, failure.Message);
        }
    }

    public override string ToString() => $"S{id}";

    /// <summary>Kills the process, and writes the log to a file.</summary>
    public void Dispose()
    {
        process?.Kill();
        process?.WaitForExit();
        process?.Dispose();
        client.Dispose();
        foreach (var relay in relays.Values) relay.Dispose();
        File.WriteAllLines(Path.Combine(directory, $"{this}.log"), log);
    }
}
