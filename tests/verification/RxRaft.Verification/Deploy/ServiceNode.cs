using System.Collections.Concurrent;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net;
using System.Net.Http;
using System.Net.Sockets;
using System.Text;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <param name="Status">The HTTP status; 0 if there was no answer.</param>
/// <param name="Text">The body, or the error.</param>
internal sealed record ServiceAnswer(int Status, string Text);

/// <summary>One node of the service: its settings, its web server, and its place in a cluster of processes.</summary>
/// <param name="id">From 1.</param>
/// <param name="program">The assembly of the service.</param>
/// <param name="folder">The folder in the directory of the cluster that gets the node's data directory and its log.</param>
internal sealed class ServiceNode(int id, string program, ProcessCluster cluster, string folder = "") : IDisposable
{
    /// <summary>The bearer token of the operators.</summary>
    public const string Token = "secret";

    /// <summary>Short enough that a client has time to try another node. All timeouts of the algorithm have their defaults.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    private readonly Dictionary<ServiceNode, Relay> relays = [];
    private readonly HttpClient client = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = new($"http://127.0.0.1:{cluster.GetClientPort(GetName(folder, id))}"),
        Timeout = RequestTimeout * 1.5,
    };

    /// <summary>The output of all processes of this node so far.</summary>
    public IReadOnlyCollection<string> Log => [.. cluster.GetLog(Name)];

    /// <summary>The lines that the current process has written to standard error.</summary>
    public ConcurrentQueue<string> Errors { get; private set; } = [];

    /// <summary>Null while the process runs.</summary>
    public int? ExitCode => cluster.GetRuns(Name) is [.., { Exited: { IsCompleted: true } exit }] ? exit.Result : null;

    public bool IsRunning => cluster.GetRuns(Name) is [.., { Exited.IsCompleted: false }];

    public int Id => id;

    /// <summary>A native build of the service, which the next process runs instead of the assembly.</summary>
    public string? NativeProgram { get; set; }

    public int ProcessId => cluster[Name].Id;

    public IPEndPoint RaftEndPoint => new(IPAddress.Loopback, cluster.GetPeerPort(Name));

    /// <summary>The host and port of the web server.</summary>
    public string Url => client.BaseAddress!.Authority;

    public string DataDirectory => cluster.GetPath(Name);

    private string Name => GetName(folder, id);

    /// <summary>Returns the relay through which this node connects to another one.</summary>
    public Relay GetRelayTo(ServiceNode peer) => relays.GetValueOrDefault(peer) ?? (relays[peer] = new(peer.RaftEndPoint));

    /// <summary>Starts the ledger.</summary>
    /// <param name="getAddress">Returns the address at which this node reaches another one.</param>
    /// <param name="settings">Further options of the node, as Name=value.</param>
    public void Start(int version, IEnumerable<ServiceNode> peers, Func<ServiceNode, EndPoint> getAddress, params string[] settings) => Run(
    [
        $"Version={version}", "Raft:Cluster=ledger", $"Raft:Id={id}", $"Raft:Listen={RaftEndPoint}",
        $"Raft:RequestTimeout={RequestTimeout}", $"Raft:DataDirectory={DataDirectory}",
        .. peers.Select(peer => $"Raft:Peers:{peer.Id}={getAddress(peer)}"), .. settings.Select(setting => $"Raft:{setting}"),
    ]);

    /// <summary>Starts a silo with a name such as <c>staging-1</c>.</summary>
    public void StartSilo(string clusterName, IEnumerable<ServiceNode> voters) => Run(
    [
        $"Orleans:Name={clusterName}-{id}", $"SiloPort={FreePorts.GetEndPoint().Port}", $"Raft:Cluster={clusterName}", $"Raft:Id={id}",
        $"Raft:Listen={RaftEndPoint}", $"Raft:DataDirectory={DataDirectory}",
        .. voters.Select(voter => $"Raft:Peers:{voter.Id}={voter.RaftEndPoint}"),
    ]);

    /// <summary>Kills the process, and waits for its end.</summary>
    public void Kill() => cluster.Kill(Name);

    public void BeginShutdown() => cluster[Name].CloseInput();

    /// <summary>Opens a response that never ends, so that the web server uses up the shutdown timeout.</summary>
    public Task<Stream> OpenEventStreamAsync() => client.GetStreamAsync("/events");

    /// <summary>Proposes a command. The id of the booking is also the idempotency key.</summary>
    public Task<ServiceAnswer> BookAsync(string type, string bookingId, long euros) =>
        SendAsync($"/bookings?key={bookingId}", $$"""{"type":"{{type}}","id":"{{bookingId}}","euros":{{euros}}}""");

    /// <summary>Sends a GET request, or a POST request if there is a body.</summary>
    public Task<ServiceAnswer> SendAsync(string path, string? body = null) =>
        SendAsync(body is null ? HttpMethod.Get : HttpMethod.Post, path, body);

    /// <param name="token">The <see cref="Token"/>, for a request of an operator.</param>
    public async Task<ServiceAnswer> SendAsync(HttpMethod method, string path, string? body = null, string? token = null)
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        if (token is not null) request.Headers.Authorization = new("Bearer", token);
        try
        {
            using var response = await client.SendAsync(request);
            return new((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException or SocketException)
        {
            return new(0, failure.Message);
        }
    }

    public override string ToString() => $"S{id}";

    public void Dispose()
    {
        Kill();
        client.Dispose();
        foreach (var relay in relays.Values) relay.Dispose();
    }

    /// <summary>Starts a process with settings of the form Name=value.</summary>
    public void Run(IEnumerable<string> settings)
    {
        string[] arguments =
        [
            $"--urls={client.BaseAddress}", "--shutdownTimeoutSeconds=4", $"--Token={Token}",
            .. settings.Select(setting => $"--{setting}"),
        ];
        var command = NativeProgram is null ? Programs.Dotnet([program, .. arguments]) : Programs.Create(NativeProgram, arguments);
        Errors = [];
        command = command.WithStandardErrorPipe(CliWrap.PipeTarget.ToDelegate(Errors.Enqueue));
        cluster.Start(Name, command.WithWorkingDirectory(Path.GetDirectoryName(program)!));
    }

    private static string GetName(string folder, int id) => Path.Combine(folder, $"S{id}");
}
