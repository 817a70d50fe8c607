using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Hosting.Releases;

/// <summary>Sends commands, remembers what was acknowledged, and checks that nodes, remote clients and mails agree with that.</summary>
/// <remarks>It does not ask the cluster for the active level: the test says when that must rise.</remarks>
internal sealed class Customers(Deployment deployment, Mailbox mailbox, Release first)
{
    private readonly List<string> mails = [];
    private readonly Caller oldClient = deployment.AddClient("old", first);
    private List<string> items = [.. first.InitialItems];
    private Release active = first;
    private (string Key, string Result)? latest;
    private int keyCount;

    /// <summary>True for a release that changes results or mails without a level.</summary>
    public bool ChecksOnlyItems { get; set; }

    /// <summary>Notes that all nodes run a release, and have activated its level.</summary>
    public void OnActivated(Release release)
    {
        if (release.Level > active.Level)
        {
            latest = null;
            if (release.Migration is var (before, after))
                items = items.ConvertAll(item => item.Replace(before, after, StringComparison.Ordinal));
        }

        active = release;
    }

    /// <summary>Sends all commands of a process. Each must be accepted or rejected, as the active level demands.</summary>
    public void SendAll(Caller caller)
    {
        var release = caller.Release;
        var (accepted, rejected) = active.Level >= release.Level
            ? (release.AddedRequests, release.RemovedRequests)
            : (release.RemovedRequests, release.AddedRequests);
        foreach (var request in rejected)
            Assert.Equal(RejectionCause.UnsupportedFeatureLevel, Assert.Throws<RaftRequestException>(() => Send(caller, request)).Cause);
        foreach (var request in accepted.Concat(release.Requests.Reverse()))
        {
            var (result, expected) = (Send(caller, request), request.Predict(active.Level));
            Acknowledge(expected);
            if (!ChecksOnlyItems) Assert.Equal(expected.Result, result);
        }

        latest = ($"{keyCount}", release.Requests[0].Predict(active.Level).Result);
    }

    /// <summary>Sends a command that the sender understands in another way than the majority, which decides what it means.</summary>
    /// <remarks>If its result differs too, the sender withholds it, and stops.</remarks>
    public void SendAmbiguous(Caller caller)
    {
        var failure = Record.Exception(() => Send(caller, caller.Release.AddedRequests.Concat(caller.Release.Requests).First()));
        Assert.True(failure is null or RaftRequestException { Failure: RequestFailure.Unknown }, $"{failure}");
        Acknowledge(active.Requests[0].Predict(active.Level));
    }

    /// <summary>A client that is deployed before the nodes must get an error for what they would not understand.</summary>
    public void CheckEarlyClient(Release release)
    {
        var client = deployment.AddClient("early", release);
        foreach (var request in release.AddedRequests)
            Assert.Equal(RequestFailure.Rejected, Assert.Throws<RaftRequestException>(() => Send(client, request)).Failure);
    }

    /// <summary>The node must have all acknowledged items, and answer a repeated command as it was answered first.</summary>
    public void CheckNode(NodeId node)
    {
        Assert.True(deployment.IsReady(node), $"{node} is not ready.\n{deployment}");
        var caller = deployment[node];
        if (latest is var (key, result) && !ChecksOnlyItems)
        {
            var repeated = deployment.Call(caller, services => caller.Release.Requests[0].SendAsync(services, key));
            Assert.Equal(DropRemoved(result), DropRemoved(repeated));
        }

        Assert.Equal(items.Select(DropRemoved), deployment.Call(caller, caller.Release.ReadItemsAsync).Select(DropRemoved));
    }

    /// <summary>A client of the first release works at level 1. Later it may get errors and miss members, but no wrong value.</summary>
    public void CheckOldClient()
    {
        var expected = active.Requests[0].Predict(active.Level);
        try
        {
            var result = Send(oldClient, oldClient.Release.Requests[0]);
            Acknowledge(expected);
            if (!ChecksOnlyItems) CheckView(result, expected.Result);
        }
        catch (ResultLostException) when (active.Level > 1)
        {
            Acknowledge(expected);
        }
        catch (RaftRequestException failure) when (active.Level > 1 && failure.Failure is RequestFailure.Rejected) { }

        try
        {
            var seen = deployment.Call(oldClient, oldClient.Release.ReadItemsAsync);
            Assert.Equal(items.Count, seen.Length);
            foreach (var (item, truth) in seen.Zip(items)) CheckView(item, truth);
        }
        catch (RaftRequestException failure) when (active.Level > 1 && failure.Failure is RequestFailure.Rejected) { }
    }

    /// <summary>Each acknowledged command has one mail, and there is no other.</summary>
    public void CheckMails()
    {
        deployment.WaitUntil(() => mailbox.Mails.Count >= mails.Count);
        if (!ChecksOnlyItems) Assert.Equal(mails.Order(), mailbox.Mails.Select(mail => mail.Meaning).Order());
    }

    private void CheckView(string seen, string truth)
    {
        if (active.Level == 1) Assert.Equal(truth, seen);
        else Assert.True(Meaning.IsPartOf(seen, truth), $"An old client takes '{truth}' for '{seen}'");
    }

    private string Send(Caller caller, Request request) =>
        deployment.Call(caller, services => request.SendAsync(services, $"{++keyCount}"));

    private void Acknowledge(Effects effects)
    {
        items.Add(effects.Item);
        mails.Add(effects.Mail);
    }

    private string DropRemoved(string meaning) =>
        string.Join(' ', meaning.Split(' ').Where(word => word.Split('=')[0] != active.RemovedMember));
}
