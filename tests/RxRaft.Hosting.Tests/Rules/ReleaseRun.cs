using System.Collections.Generic;
using System.Linq;
using System.Threading.Tasks;
using RxRaft.Testing;

namespace RxRaft.Hosting.Rules;

/// <summary>One seed: an operator takes a release through canaries, rolling updates, kills and rollbacks, while callers withdraw.</summary>
/// <remarks>The operator ignores alarms. Only amounts from 301 to 800 show a changed limit, and they begin at a random step.</remarks>
internal sealed class ReleaseRun : IDisposable
{
    private readonly Random random;
    private readonly Till first = new(), next;
    private readonly List<(Withdraw Command, Task<Answer> Answer, NodeId Node, bool IsCutOff)> calls = [];
    private readonly List<NodeId> serving;
    private double shareOfTellingAmounts;

    public ReleaseRun(int seed, Till next)
    {
        (random, this.next) = (new(seed), next);
        Test = new(nodes: seed % 5 == 0 ? 5 : 3, (ulong)seed);
        serving = [.. Nodes];
    }

    public Installation Test { get; }

    public List<string> Steps { get; } = [];

    /// <summary>Whether a node has ever stopped applying, or has found another state than its own.</summary>
    public bool HasNoticed => Test.Log.Exists(line => line.Contains("differ", StringComparison.Ordinal)
        || line.Contains("stopped applying", StringComparison.Ordinal));

    public IEnumerable<(Withdraw Command, Answer Answer)> Answers =>
        calls.Where(call => call.Answer.IsCompletedSuccessfully).Select(call => (call.Command, call.Answer.Result));

    /// <summary>The calls without an answer, except at a process that has ended before it had one.</summary>
    public IEnumerable<string> Failures => calls.Where(call => !call.Answer.IsCompletedSuccessfully && !call.IsCutOff)
        .Select(call => $"{call.Command} at {call.Node}: {call.Answer.Exception?.InnerException?.Message ?? "no answer"}");

    private IReadOnlyList<NodeId> Nodes => Test.Cluster.Nodes;

    public void Run()
    {
        var (stepCount, firstTellingStep) = (random.Next(3, 9), random.Next(4));
        Load(seconds: 2);
        for (var step = 0; step < stepCount; step++)
        {
            if (step == firstTellingStep) shareOfTellingAmounts = random.Next(2) == 0 ? 0.02 : 0.3;
            TakeStep(release: random.Next(4) == 0 ? first : next);
            Load(seconds: 3 + 3 * random.NextDouble());
        }

        var last = random.Next(2) == 0 ? first : next;
        foreach (var node in Nodes) Replace(last, kills: false, node);
        Test.Wait(40);
    }

    /// <summary>Returns the state of each node that serves.</summary>
    public List<Cash> ReadAll() => [.. Nodes.Select(TryRead).OfType<Cash>()];

    public void Dispose() => Test.Dispose();

    private Cash? TryRead(NodeId node)
    {
        try
        {
            return Test.Read<Cash>(node);
        }
        catch (RaftRequestException)
        {
            return null;
        }
    }

    private void TakeStep(Till release)
    {
        var node = Nodes[random.Next(Nodes.Count)];
        switch (random.Next(10))
        {
            case < 4:
                Replace(release, kills: false, node);
                break;
            case < 6:
                Replace(release, kills: true, node);
                break;
            case 6:
                Replace(release, kills: true, [.. Nodes]);
                break;
            case 7:
                RollWithANodeDown(release, node);
                break;
            default:
                Steps.Add("snapshots");
                foreach (var running in Nodes) _ = Test.BeginSnapshot(running);
                break;
        }
    }

    private void RollWithANodeDown(Till release, NodeId away)
    {
        End(away, kills: true);
        Load(seconds: 2);
        Replace(release, kills: false, Nodes.First(node => node != away));
        Begin(away, release);
    }

    private void Replace(Till release, bool kills, params NodeId[] nodes)
    {
        foreach (var node in nodes) End(node, kills);
        Load(seconds: 2 * random.NextDouble());
        foreach (var node in nodes) Begin(node, release);
        Load(seconds: 2);
    }

    private void End(NodeId node, bool kills)
    {
        Steps.Add($"{(kills ? "kill" : "stop")} {node}");
        serving.Remove(node);
        for (var i = 0; i < calls.Count; i++)
            if (calls[i].Node == node && !calls[i].Answer.IsCompleted) calls[i] = calls[i] with { IsCutOff = true };
        if (kills) Test.Cluster.KillProcess(node);
        else Test.Cluster.Stop(node);
        while (Test.Cluster.IsRunning(node)) Load(seconds: 0.1);
    }

    private void Begin(NodeId node, Till release)
    {
        Steps.Add($"start {node} with the {(release == next ? "next" : "first")} release");
        Test.Start(node, release);
        Test.Wait(0.1 * random.NextDouble());
        serving.Add(node);
    }

    private void Load(double seconds)
    {
        var end = Test.Cluster.Now + TimeSpan.FromSeconds(seconds);
        while (Test.Cluster.Now < end)
        {
            if (serving.Count > 0) Call(serving[random.Next(serving.Count)]);
            Test.Wait(0.3 * random.NextDouble() * random.NextDouble());
        }
    }

    private void Call(NodeId node)
    {
        var amount = random.NextDouble() < shareOfTellingAmounts ? random.Next(301, 801) : random.Next(301);
        var command = Test.CreateWithdrawal(amount);
        calls.Add((command, Test.Begin(node, command), node, IsCutOff: false));
    }
}
