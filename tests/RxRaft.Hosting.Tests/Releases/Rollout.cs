using System.Linq;

namespace RxRaft.Hosting.Releases;

/// <summary>Takes a release through a canary, a rollback, a full rollout and a replaced disk, with commands between all steps.</summary>
internal sealed class Rollout : IDisposable
{
    /// <summary>The manual promises a comparison of the nodes every 5 minutes.</summary>
    private static readonly TimeSpan ComparisonTime = TimeSpan.FromSeconds(310);

    private readonly Deployment deployment;
    private readonly Customers customers;
    private readonly Release old;
    private readonly NodeId canary;

    /// <summary>Runs the releases before the change.</summary>
    public Rollout(Change change)
    {
        var mailbox = new Mailbox(change.MailDelay);
        old = change.Before[^1];
        deployment = new(change.Before[0], mailbox);
        customers = new(deployment, mailbox, change.Before[0]);
        SendToAll();
        foreach (var release in change.Before.Skip(1)) DeployToAll(release);

        deployment.Wait(seconds: 2);
        if (change.History != History.OnlyLog)
            foreach (var node in deployment.Nodes) deployment.TakeSnapshot(node);
        if (change.History != History.OnlySnapshot) SendToAll();
        canary = deployment.Follower;
    }

    public void ExpectSuccess(Release release)
    {
        customers.CheckEarlyClient(release);
        deployment.Deploy(canary, release);
        CheckAll();

        // The previous release must be able to read the log and the snapshot that the canary has written as the leader.
        deployment.MakeLeader(canary);
        SendToAll();
        deployment.TakeSnapshot(canary);
        SendToAll();
        deployment.Deploy(canary, old);
        CheckAll();

        DeployToAll(release);
        var replaced = deployment.Follower;
        deployment.LoseDisk(replaced, release);
        deployment.AddMember(replaced);
        CheckAll();
        SendToAll();
        deployment.Deploy(deployment.Leader, release);
        CheckAll();
        customers.CheckMails();
        Assert.Empty(deployment.RaisedAlarms);
    }

    public void ExpectNoNotice(Release release)
    {
        customers.ChecksOnlyItems = true;
        deployment.Deploy(canary, release);
        SendToAll();
        deployment.Wait(ComparisonTime.TotalSeconds);
        ExpectSuccess(release);
    }

    public void ExpectRefusalAtStart(Release release, string[] words)
    {
        customers.CheckEarlyClient(release);
        ExpectStopAtEachNode(release, CheckRefused);

        // A node with an empty disk learns the contract only when it is added.
        var node = deployment.Follower;
        deployment.LoseDisk(node, release);
        Assert.ThrowsAny<RaftException>(() => deployment.AddMember(node));
        CheckRefused(node);
        deployment.Deploy(node, old);
        deployment.AddMember(node);
        Finish();

        void CheckRefused(NodeId refused)
        {
            Assert.False(deployment.IsRunning(refused), $"{refused} has started.\n{deployment}");
            Assert.All(words, word => Assert.Contains(word, deployment.GetErrors(refused), StringComparison.Ordinal));
        }
    }

    public void ExpectStopByReplay(Release release)
    {
        ExpectStopAtEachNode(release, CheckStopped);
        ExpectStopOfNewMember(release);
    }

    public void ExpectStopByComparison(Release release)
    {
        deployment.Deploy(canary, release);
        Assert.True(deployment.IsReady(canary), $"{deployment}");
        customers.SendAmbiguous(deployment[canary]);
        ExpectStopAfterComparison(canary);

        // A rollout ends here, because no other node may stop.
        foreach (var node in deployment.Nodes.Where(node => node != canary))
            Assert.ThrowsAny<RaftException>(() => deployment.EnsureCanStop(node));
        deployment.Deploy(canary, old);
        CheckAll();
        ExpectStopOfNewMember(release);
    }

    public void ExpectAlarm(Release release)
    {
        deployment.Deploy(canary, release);
        customers.SendAmbiguous(deployment[canary]);
        deployment.WaitUntil(() => deployment.RaisedAlarms.Count > 0, ComparisonTime);
        Assert.Equal([AlarmKind.StateDiverged], deployment.RaisedAlarms.Select(alarm => alarm.Kind).Distinct());
        deployment.LoseDisk(canary, old);
        deployment.AddMember(canary);
        Finish();
    }

    public void Dispose() => deployment.Dispose();

    /// <summary>First at the canary, and then at all nodes, as in a rollout that ignores readiness. Each is rolled back.</summary>
    private void ExpectStopAtEachNode(Release release, Action<NodeId> checkStop)
    {
        deployment.Deploy(canary, release);
        checkStop(canary);
        SendToOthers(canary);
        deployment.Deploy(canary, old);
        CheckAll();

        foreach (var node in deployment.Nodes)
        {
            deployment.Deploy(node, release);
            checkStop(node);
        }

        foreach (var node in deployment.Nodes) deployment.Deploy(node, old);
        CheckAll();
    }

    /// <summary>A new member has no digest for its replay, so only the comparison can find its mistake.</summary>
    private void ExpectStopOfNewMember(Release release)
    {
        var node = deployment.Follower;
        deployment.LoseDisk(node, release);
        Record.Exception(() => deployment.AddMember(node));         // the node may stop before it is a voter, or after
        if (!deployment.HasStoppedApplying(node) && release.AddedRequests.Count > 0) customers.SendAmbiguous(deployment[node]);
        SendToOthers(node);
        ExpectStopAfterComparison(node);
        deployment.Deploy(node, old);
        deployment.AddMember(node);
        Finish();
    }

    private void ExpectStopAfterComparison(NodeId node)
    {
        deployment.WaitUntil(() => deployment.HasStoppedApplying(node), ComparisonTime);
        CheckStopped(node);
        SendToOthers(node);
    }

    private void CheckStopped(NodeId node)
    {
        Assert.True(deployment.HasStoppedApplying(node), $"{node} has not stopped applying.\n{deployment}");
        Assert.False(deployment.IsReady(node));
        Assert.Throws<RaftRequestException>(() => deployment.Call(deployment[node], deployment[node].Release.ReadItemsAsync));
    }

    private void DeployToAll(Release release)
    {
        foreach (var node in deployment.Nodes)
        {
            SendToAll();
            deployment.Deploy(node, release);
        }

        var level = release.Level;
        var isActive = deployment.WaitUntil(() => deployment.Nodes.All(node => deployment.GetLevel(node) == level));
        Assert.True(isActive, $"Level {level} is not active.\n{deployment}");
        customers.OnActivated(release);
        CheckAll();
        SendToAll();
        CheckAll();
    }

    private void SendToAll()
    {
        foreach (var node in deployment.Nodes) customers.SendAll(deployment[node]);
    }

    private void SendToOthers(NodeId stopped)
    {
        foreach (var node in deployment.Nodes.Where(node => node != stopped)) customers.SendAll(deployment[node]);
    }

    private void CheckAll()
    {
        foreach (var node in deployment.Nodes) customers.CheckNode(node);
        customers.CheckOldClient();
    }

    private void Finish()
    {
        SendToAll();
        CheckAll();
        customers.CheckMails();
    }
}
