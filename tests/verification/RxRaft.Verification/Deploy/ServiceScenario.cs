using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Text.RegularExpressions;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>The service has not behaved as it must.</summary>
internal sealed class DeployException(string message) : Exception(message);

/// <summary>Steps with processes of the service. The methods throw a <see cref="DeployException"/> if an expectation is not met.</summary>
/// <param name="nodes">Also those that do not run yet.</param>
/// <param name="maxWait">For each condition.</param>
internal abstract class ServiceScenario(IReadOnlyList<ServiceNode> nodes, TimeSpan maxWait)
{
    private readonly Stopwatch elapsed = Stopwatch.StartNew();
    private Dictionary<ServiceNode, int> linesBeforeStep = [];

    protected IReadOnlyList<ServiceNode> Nodes => nodes;

    /// <summary>Lets a failure in the background end each wait.</summary>
    protected abstract void ThrowIfFailed();

    protected void BeginStep(string title)
    {
        linesBeforeStep = Nodes.ToDictionary(node => node, node => node.Log.Count);
        Console.WriteLine($"{elapsed.Elapsed.TotalSeconds,5:0.0} s  {title}");
    }

    protected static void PrintEvidence(string source, string text) =>
        Console.WriteLine($"           {source}: {(text.Length > 240 ? text[..240] + "..." : text)}");

    protected static void Expect(ServiceAnswer answer, int status, string pattern, string name = "answer")
    {
        if (answer.Status != status || !Regex.IsMatch(answer.Text, pattern))
            throw new DeployException($"Expected status {status} with '{pattern}' as {name}, but got {answer}");
        PrintEvidence(name, $"{status} {answer.Text}");
    }

    protected void ExpectNoCriticalLog()
    {
        if (Nodes.SelectMany(node => node.Log).FirstOrDefault(line => Regex.IsMatch(line, "crit:|ApplyStopped|StateDiverged")) is { } line)
            throw new DeployException($"A process has logged a problem that no step explains: {line}");
    }

    /// <summary>Waits until one of the nodes has logged a line in the current step.</summary>
    protected Task ExpectLogAsync(string pattern, params IReadOnlyList<ServiceNode> sources) =>
        WaitUntilAsync($"{string.Join(" or ", sources)} logs '{pattern}'", () =>
        {
            var found = sources.SelectMany(node => node.Log.Skip(linesBeforeStep.GetValueOrDefault(node)))
                .FirstOrDefault(line => Regex.IsMatch(line, pattern));
            if (found is not null) PrintEvidence("log", found.Split("] ", 2)[^1]);      // without time, level and category
            return Task.FromResult(found is not null);
        });

    /// <summary>Repeats a GET request until it gets the expected answer, and returns the text of that.</summary>
    protected async Task<string> WaitForAnswerAsync(ServiceNode node, string path, int status, string pattern)
    {
        var answer = new ServiceAnswer(0, "");
        await WaitUntilAsync(() => $"{node} answers {path} with {status} '{pattern}', but the last answer was {answer}", async () =>
        {
            if (node.ExitCode is { } code) throw new DeployException($"{node} has exited with code {code}");

            answer = await node.SendAsync(path);
            return answer.Status == status && Regex.IsMatch(answer.Text, pattern);
        });
        return answer.Text;
    }

    protected async Task<ServiceNode> FindLeaderAsync(IEnumerable<ServiceNode> candidates)
    {
        ServiceNode? leader = null;
        await WaitUntilAsync($"{string.Join(" or ", candidates)} is the leader", async () =>
        {
            foreach (var node in candidates)
                if (await node.SendAsync("/is-leader") is (200, "true")) leader = node;
            return leader is not null;
        });
        return leader!;
    }

    /// <summary>Stops a node gracefully.</summary>
    protected async Task StopAsync(ServiceNode node)
    {
        node.BeginShutdown();
        await WaitUntilAsync($"{node} exits", () => Task.FromResult(node.ExitCode is not null));
        if (node.ExitCode != 0) throw new DeployException($"{node} has exited with code {node.ExitCode}");
    }

    protected async Task WaitUntilHealthyAsync(params IEnumerable<ServiceNode> running)
    {
        foreach (var node in running) await WaitForAnswerAsync(node, "/ready", 200, "^Healthy$");
    }

    protected Task WaitUntilAsync(string description, Func<bool> condition) =>
        WaitUntilAsync(description, () => Task.FromResult(condition()));

    protected Task WaitUntilAsync(string description, Func<Task<bool>> condition) => WaitUntilAsync(() => description, condition);

    protected async Task WaitUntilAsync(Func<string> describe, Func<Task<bool>> condition)
    {
        var deadline = elapsed.Elapsed + maxWait;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!await condition())
        {
            ThrowIfFailed();
            if (elapsed.Elapsed > deadline) throw new DeployException($"Not within {maxWait.TotalSeconds} s: {describe()}");
            await timer.WaitForNextTickAsync();
        }
    }
}
