using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>The service has not behaved as it must.</summary>
internal sealed class DeployException(string message) : Exception(message);

/// <summary>A rolling upgrade and three faults, under load. Prints each step, with the answers and log lines that it has checked.</summary>
internal sealed class DeployScenario(IReadOnlyList<ServiceNode> nodes, LedgerClients clients)
{
    private const int BookingsPerStep = 300;
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly Stopwatch elapsed = Stopwatch.StartNew();
    private Dictionary<ServiceNode, int> linesBeforeStep = [];

    /// <exception cref="DeployException">A step has failed.</exception>
    public async Task<LedgerAudit> RunAsync()
    {
        BeginStep("Start three processes of version 1");
        foreach (var node in nodes) node.Start(version: 1, nodes);
        await WaitUntilHealthyAsync();
        clients.Start();
        await WaitForBookingsAsync();

        await UpgradeAsync();
        await SendBadCommandAsync();
        await FreezeLeaderAsync();
        await BlockConnectionAsync();

        BeginStep("Compare the states of all nodes with the answers to the clients");
        await clients.StopAsync();
        var replicas = await Task.WhenAll(nodes.Select(ReadBookingsAsync));

        // A replay must not apply the fee of version 2 to old deposits, which would be wrong in the same way at all nodes.
        var deposits = replicas[0].Select(booking => booking.Cents).Where(cents => cents > 0).ToList();
        if (deposits is not [100, .., 99] || !deposits.SequenceEqual(deposits.OrderDescending()))
            throw new DeployException("The rule of version 2 does not begin at one point of the log");
        if (nodes.SelectMany(node => node.Log).FirstOrDefault(line => Regex.IsMatch(line, "crit:|ApplyStopped|StateDiverged")) is { } line)
            throw new DeployException($"A node has logged a problem that no step explains: {line}");
        return LedgerAudit.Create(clients.Acknowledged, replicas);
    }

    private async Task UpgradeAsync()
    {
        var leader = await FindLeaderAsync(nodes);
        BeginStep($"Replace the leader {leader} by version 2, while an event stream delays its shutdown");
        await using (await leader.OpenEventStreamAsync()) await ReplaceAsync(leader);
        await ExpectLogAsync($"{leader} transferred leadership to", leader);

        BeginStep("Send a command of version 2 too early");
        Expect(await leader.BookAsync("withdrawal", "early", 1), 503, "Rejected: 2 of 3 nodes cannot apply level 2 yet");

        foreach (var node in nodes.Where(node => node != leader))
        {
            BeginStep($"Replace {node} by version 2");
            await ReplaceAsync(node);
        }

        await ExpectLogAsync("Feature level raised to 2", nodes);
        await clients.BookAsync("withdrawal", "in-time");
    }

    private async Task ReplaceAsync(ServiceNode node)
    {
        node.BeginShutdown();
        await WaitUntilAsync($"{node} exits", () => Task.FromResult(node.ExitCode is not null));
        if (node.ExitCode != 0) throw new DeployException($"{node} has exited with code {node.ExitCode}");

        node.Start(version: 2, nodes);
        await WaitUntilHealthyAsync();
        await WaitForBookingsAsync();
    }

    private async Task SendBadCommandAsync()
    {
        BeginStep("Send a command that throws");
        Expect(await nodes[0].BookAsync("deposit", "too-much", long.MaxValue), 422, "OverflowException");
        foreach (var node in nodes) await ExpectLogAsync("failed and changed nothing(?=.*too-much)(?=.*OverflowException)", node);
        await WaitForBookingsAsync();
    }

    private async Task FreezeLeaderAsync()
    {
        var frozen = await FindLeaderAsync(nodes);
        BeginStep($"Freeze the state machine of the leader {frozen}");
        await frozen.SendAsync("/freeze", body: "");
        await ExpectLogAsync("The state machine is stalled by the command at", frozen);
        await ExpectLogAsync("transfers leadership to S., because its own state machine is stalled", frozen);
        await FindLeaderAsync(nodes.Where(node => node != frozen));

        Expect(await frozen.SendAsync("/live"), 200, "Healthy", "liveness");
        Expect(await frozen.SendAsync("/ready"), 503, "Unhealthy", "readiness");
        Expect(await frozen.SendAsync("/stale-count"), 200, @"^\d+$", "stale read");
        Expect(await frozen.SendAsync("/count"), 503, "timed out.*StateMachineStalled", "read");
        await WaitForBookingsAsync();

        await frozen.SendAsync("/thaw", body: "");
        await WaitUntilHealthyAsync();
    }

    private async Task BlockConnectionAsync()
    {
        var leader = await FindLeaderAsync(nodes);
        var follower = nodes.First(node => node != leader);
        BeginStep($"Silently block the connection from the leader {leader} to {follower}");
        leader.GetRelayTo(follower).BreakOnlyExistingConnections();
        await ExpectLogAsync($"{follower} has not answered for", leader);
        await WaitForBookingsAsync();
        await WaitUntilHealthyAsync();
    }

    private void BeginStep(string title)
    {
        linesBeforeStep = nodes.ToDictionary(node => node, node => node.Log.Count);
        Console.WriteLine($"{elapsed.Elapsed.TotalSeconds,5:0.0} s  {title}");
    }

    private static void PrintEvidence(string source, string text) =>
        Console.WriteLine($"           {source}: {(text.Length > 240 ? text[..240] + "..." : text)}");

    private static void Expect(ServiceAnswer answer, int status, string pattern, string name = "answer")
    {
        if (answer.Status != status || !Regex.IsMatch(answer.Text, pattern))
            throw new DeployException($"Expected status {status} with '{pattern}' as {name}, but got {answer}");
        PrintEvidence(name, $"{status} {answer.Text}");
    }

    /// <summary>Waits until one of the nodes has logged a line in the current step.</summary>
    private Task ExpectLogAsync(string pattern, params IReadOnlyList<ServiceNode> sources) =>
        WaitUntilAsync($"{string.Join(" or ", sources)} logs '{pattern}'", () =>
        {
            var found = sources.SelectMany(node => node.Log.Skip(linesBeforeStep[node]))
                .FirstOrDefault(line => Regex.IsMatch(line, pattern));
            if (found is not null) PrintEvidence("log", found.Split("] ", 2)[^1]);      // without time, level and category
            return Task.FromResult(found is not null);
        });

    private static async Task<Booking[]> ReadBookingsAsync(ServiceNode node) => await node.SendAsync("/bookings") switch
    {
        (200, var json) => JsonSerializer.Deserialize<Booking[]>(json, JsonSerializerOptions.Web)!,
        var answer => throw new DeployException($"{node} does not return its state: {answer}"),
    };

    private async Task<ServiceNode> FindLeaderAsync(IEnumerable<ServiceNode> candidates)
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

    private async Task WaitUntilHealthyAsync()
    {
        foreach (var node in nodes)
            await WaitUntilAsync($"{node} is healthy", async () => node.ExitCode is { } code
                ? throw new DeployException($"{node} has exited with code {code}")
                : await node.SendAsync("/ready") is (200, "Healthy"));
    }

    private Task WaitForBookingsAsync()
    {
        var target = clients.Acknowledged.Count + BookingsPerStep;
        return WaitUntilAsync($"{BookingsPerStep} more bookings succeed", () => Task.FromResult(clients.Acknowledged.Count >= target));
    }

    private async Task WaitUntilAsync(string description, Func<Task<bool>> condition)
    {
        var deadline = elapsed.Elapsed + MaxWait;
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (!await condition())
        {
            clients.ThrowIfFailed();
            if (elapsed.Elapsed > deadline) throw new DeployException($"Not within {MaxWait.TotalSeconds} s: {description}");
            await timer.WaitForNextTickAsync();
        }
    }
}
