using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>A procedure of the manual, done as its page says: with the tool, and by starting and stopping processes.</summary>
internal abstract class Drill : LedgerScenario
{
    /// <summary>The exit codes of the tool.</summary>
    protected const int Done = 0, Refused = 1, WrongArguments = 2, Unavailable = 3, NotAllowed = 4, Damaged = 5, NeedsAttention = 7;

    /// <summary>Long, because a busy computer may slow a process down very much.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(4);

    /// <summary>A busy computer causes these, or keeps a node away for long enough.</summary>
    private static readonly AlarmKind[] AlarmsOfLoad =
        [AlarmKind.TimeoutsTooShort, AlarmKind.MemberUnreachable, AlarmKind.StateMachineStalled];

    private readonly AlarmKind[] expectedAlarms;

    /// <param name="site">Creates the nodes, and runs the tool.</param>
    /// <param name="size">The number of nodes.</param>
    /// <param name="expectedAlarms">Any other alarm fails the drill.</param>
    protected Drill(DrillSite site, int size, params AlarmKind[] expectedAlarms)
        : this(site, site.AddNodes(size)) => this.expectedAlarms = expectedAlarms;

    private Drill(DrillSite site, IReadOnlyList<ServiceNode> nodes)
        : base(nodes, new(nodes, TimeSpan.FromMilliseconds(100), MaxWait), MaxWait) => (Site, expectedAlarms) = (site, []);

    protected DrillSite Site { get; }

    /// <summary>The version of the ledger with which nodes start.</summary>
    protected int Version { get; set; } = 1;

    /// <exception cref="DeployException">A step has failed.</exception>
    public async Task RunAsync()
    {
        try
        {
            await RehearseAsync();
        }
        finally
        {
            Clients.Abort();
        }

        var unexpected = string.Join('|', KnownAlarms.All.Except(expectedAlarms).Except(AlarmsOfLoad));
        var log = Site.AllNodes.SelectMany(node => node.Log);
        if (log.FirstOrDefault(line => Regex.IsMatch(line, $"crit:|Alarm ({unexpected}):|call ServeClients")) is { } problem)
            throw new DeployException($"A node has logged a problem that no step explains: {problem}");
    }

    protected abstract Task RehearseAsync();

    /// <summary>Returns the options of a node beyond its identity and addresses, as Name=value.</summary>
    protected virtual string[] GetSettings(ServiceNode node) => [];

    /// <summary>Starts the ledger. By default, all nodes are in its <c>Peers</c>.</summary>
    protected void Start(ServiceNode node, IEnumerable<ServiceNode>? peers = null) =>
        node.Start(Version, peers ?? Nodes, peer => peer.RaftEndPoint, GetSettings(node));

    /// <summary>Starts nodes, and waits until they run.</summary>
    protected async Task StartAsync(params IEnumerable<ServiceNode> nodes)
    {
        foreach (var node in nodes) Start(node);
        foreach (var node in nodes) await WaitForAnswerAsync(node, "/live", 200, "");
    }

    protected async Task StartUnderLoadAsync()
    {
        BeginStep($"Start {Nodes.Count} nodes, and the clients");
        await StartAsync(Nodes);
        await WaitUntilHealthyAsync(Nodes);
        Clients.Start();
        await WaitForBookingsAsync();
    }

    /// <summary>Restarts a node as a rollout does, and waits until it is ready.</summary>
    protected async Task RestartAsync(ServiceNode node, IEnumerable<ServiceNode>? peers = null)
    {
        await RunToolAsync($"can-stop {node.Id} --wait --timeout {MaxWait.TotalSeconds}", Done, $"{node} may stop now");
        await StopAsync(node);
        Start(node, peers);
        await WaitForAnswerAsync(node, "/ready", 200, "");
    }

    /// <summary>Runs a command of the tool. Repeats it only while nothing was done, or a new voter was too slow.</summary>
    /// <param name="command">The arguments, separated by spaces.</param>
    /// <param name="exitCode">The expected one.</param>
    /// <param name="pattern">The output must match it. A dot also matches the end of a line.</param>
    /// <param name="nodes">Those in <c>RXRAFT_URL</c>; by default all.</param>
    /// <param name="token">That of the operators by default.</param>
    protected Task RunToolAsync(
        string command, int exitCode, string pattern, IEnumerable<ServiceNode>? nodes = null, string token = ServiceNode.Token) =>
        RepeatToolAsync(command, exitCode, pattern, nodes ?? Nodes, token,
            mayRepeat: (code, text) => code == Unavailable || text.Contains("remains a learner", StringComparison.Ordinal));

    /// <summary>Repeats <c>rxraft transfer</c> until the node leads. On a busy computer, it may be too slow for one attempt.</summary>
    protected Task TransferAsync(ServiceNode node) =>
        RepeatToolAsync($"transfer {node.Id}", Done, $"{node} leads", Nodes, ServiceNode.Token, mayRepeat: (_, _) => true);

    /// <summary>Repeats <c>rxraft status</c> until it has the exit code, and its output matches the pattern.</summary>
    protected Task WaitForStatusAsync(int exitCode, string pattern, IEnumerable<ServiceNode>? nodes = null) =>
        RepeatToolAsync("status", exitCode, pattern, nodes ?? Nodes, ServiceNode.Token, mayRepeat: (_, _) => true);

    /// <summary>Stops the clients, and compares the states of all running nodes with the answers to them.</summary>
    protected async Task AuditAsync()
    {
        BeginStep("Compare the states of the nodes with the answers to the clients");
        await WaitForBookingsAsync();
        await Clients.StopAsync();
        var audit = LedgerAudit.Create(Clients.Acknowledged, await ReadReplicasAsync(Nodes.Where(node => node.IsRunning)));
        if (!audit.IsClean) throw new DeployException($"Of {Clients.Acknowledged.Count} acknowledged writes: {audit}");

        var slowest = Clients.SlowestAnswer.TotalSeconds;
        PrintEvidence("audit", $"{Clients.Acknowledged.Count} writes acknowledged, 0 lost, slowest answer {slowest:0.0} s");
    }

    /// <summary>Waits until each silo of an Orleans cluster sees exactly these silos as active.</summary>
    protected async Task WaitForSilosAsync(string cluster, IReadOnlyList<ServiceNode> silos)
    {
        var names = string.Join(' ', silos.Select(silo => $"{cluster}-{silo.Id}"));
        foreach (var silo in silos) await WaitForAnswerAsync(silo, "/silos", 200, $"^{names}$");
        PrintEvidence("active silos", names);
    }

    /// <summary>Calls the grains of a topic through a silo. Fails at once if one has another text or cluster.</summary>
    /// <param name="silo">Receives the request.</param>
    /// <param name="request">The topic; to write, followed by <c>?text=</c> and the text.</param>
    /// <param name="expected">As text@cluster.</param>
    protected async Task CallGrainsAsync(ServiceNode silo, string request, string expected) =>
        Expect(new(200, await WaitForAnswerAsync(silo, $"/notes/{request}", 200, "")), 200, $"^{expected}$", $"{silo}, {request}");

    protected static void EmptyDirectory(ServiceNode node) => Directory.Delete(node.DataDirectory, recursive: true);

    private async Task RepeatToolAsync(
        string command, int exitCode, string pattern, IEnumerable<ServiceNode> nodes, string token, Func<int, string, bool> mayRepeat)
    {
        var (code, text) = (0, "");
        await WaitUntilAsync(Describe, async () =>
        {
            (code, text) = await Site.RunToolAsync(command, nodes, token);
            if (code == exitCode && Regex.IsMatch(text, pattern, RegexOptions.Singleline)) return true;

            return mayRepeat(code, text) ? false : throw new DeployException($"Expected: {Describe()}");
        });

        var lineStart = text.LastIndexOf('\n', Regex.Match(text, pattern, RegexOptions.Singleline).Index) + 1;
        PrintEvidence($"rxraft {command}", $"[{code}] {text[lineStart..].Split('\n')[0]}");

        string Describe() => $"'rxraft {command}' ends with code {exitCode} and prints '{pattern}'. It has ended with {code}:\n{text}";
    }
}
