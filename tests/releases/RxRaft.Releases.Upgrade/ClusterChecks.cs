using System.Text.RegularExpressions;

namespace RxRaft.Releases.Upgrade;

/// <summary>What the steps of the scenario expect of the running services. Each check prints its evidence.</summary>
internal sealed class ClusterChecks(Deployment deployment, Load load)
{
    private IEnumerable<Node> StartedNodes => deployment.Nodes.Where(node => node.IsStarted);

    /// <summary>Waits until a node follows a started leader, or leads. Also checks that it really runs its release.</summary>
    public async Task<ClusterStatus> WaitForLeaderAsync(Node node)
    {
        var status = await WaitForStatusAsync(node, "knows a leader", status => StartedNodes.Any(leader => leader.Id == status.Leader));
        var version = status.Node.Version.Split('+')[0];
        if (version != node.Release?.Version) throw new CheckException($"{node} reports the version {version}");
        return status;
    }

    public async Task<Node> FindLeaderAsync()
    {
        var status = await WaitForLeaderAsync(StartedNodes.First());
        return deployment.Nodes.Single(node => node.Id == status.Leader);
    }

    /// <summary>Lets a node lead while all services run all operations, and renew a lease. Begins again after an election.</summary>
    public async Task ServeUnderAsync(Node leader, Tool tool)
    {
        await deployment.WaitUntilAsync(TryAsync, () => $"{leader} stays the leader, and all services keep a lock for more than one lease");
        PrintEvidence($"{leader} has led while every node and client ran every operation");

        async Task<bool> TryAsync()
        {
            await tool.TransferAsync(leader);
            var before = await WaitForLeaderAsync(leader);
            var renewing = Task.WhenAll(deployment.Services.Select(service => service.SendAsync("renewal", $"{Guid.NewGuid()}")));
            await load.WaitForRoundAsync();
            var renewals = await renewing;
            var after = await WaitForLeaderAsync(leader);
            return before.Leader == leader.Id && after.Term == before.Term && renewals.All(renewal => renewal.IsAcknowledged);
        }
    }

    public async Task WaitForInstalledSnapshotAsync(Node follower, Release sender)
    {
        var senders = string.Join('|', deployment.Nodes.Where(node => node.Release == sender).Select(node => node.Name));
        var installed = Match.Empty;
        await deployment.WaitUntilAsync(IsInstalled, () => $"{follower} installs a snapshot of {sender}");
        PrintEvidence($"{follower}: {installed.Value}");

        bool IsInstalled()
        {
            installed = Regex.Match(follower.Process!.GetText(), $"Snapshot from ({senders}) up to .* installed.*");
            return installed.Success;
        }
    }

    public async Task ExpectLibraryLevelAsync(int level)
    {
        foreach (var node in deployment.Nodes)
        {
            var status = await WaitForStatusAsync(node, $"has library level {level}", status => status.LibraryLevel >= level);
            if (status.LibraryLevel != level) throw new CheckException($"{node} has library level {status.LibraryLevel}, not {level}");
        }

        PrintEvidence($"all nodes have library level {level}");
    }

    /// <summary>Finds all writes that are acknowledged so far at every node and client.</summary>
    /// <param name="isLoadStopped">No ticket is then unanswered, so their number shows that none was issued twice.</param>
    public async Task ReadBackAsync(bool isLoadStopped = false)
    {
        var acknowledged = load.Acknowledged;
        foreach (var service in deployment.Services)
        {
            var contents = await ReadBackAsync(service, acknowledged);
            if (isLoadStopped && contents.TicketCount != acknowledged.Tickets.Count)
                throw new CheckException($"{service} has issued {contents.TicketCount} tickets for {acknowledged.Tickets.Count} keys");
        }

        PrintEvidence($"every node and client has read all {acknowledged.Count} acknowledged writes");
    }

    public async Task<Contents> ReadBackAsync(Service service, Acknowledgements acknowledged)
    {
        Answer? answer = null;
        await deployment.WaitUntilAsync(TryReadAsync, () => $"{service} reads its state: {answer?.Text}");
        var contents = answer!.Read<Contents>();
        var lost = acknowledged.FindLost(contents).ToList();
        if (lost.Count > 0) throw new CheckException($"{service} lacks {lost.Count} acknowledged writes. For example, {lost[0]}");
        return contents;

        async Task<bool> TryReadAsync()
        {
            answer = await service.SendAsync("contents", "all");
            return answer.IsAcknowledged;
        }
    }

    /// <summary>Starts a release on a copy of a stopped node's directory. It must say that the data is newer, not damaged.</summary>
    public async Task ExpectRefusalAsync(Node node, Release release)
    {
        var process = deployment.StartOnCopy(node, release);
        await deployment.WaitUntilAsync(() => process.Exited.IsCompleted, () => $"{release} refuses the directory of {node}");

        var output = process.GetText();
        var reason = Regex.Match(output, @"[^:\n]*\b(format|library level|RxRaft) \d[^:\n]*");
        var blamesData = output.Contains("damaged", StringComparison.OrdinalIgnoreCase);
        if (await process.Exited == 0 || !reason.Success || blamesData)
            throw new CheckException($"{release} must fail on the directory of {node}, name a version, and not call it damaged:\n{output}");

        PrintEvidence($"{release}:{reason.Value}");
    }

    public static void PrintEvidence(string text) => Console.WriteLine($"         {text}");

    private async Task<ClusterStatus> WaitForStatusAsync(Node node, string expectation, Func<ClusterStatus, bool> condition)
    {
        ClusterStatus? status = null;
        await deployment.WaitUntilAsync(IsMetAsync, () => $"{node} {expectation}. Its status: {status}");
        return status!;

        async Task<bool> IsMetAsync()
        {
            status = await node.GetStatusAsync();
            return status is not null && condition(status);
        }
    }
}
