using static RxRaft.Links.LinkCondition;
using Next = RxRaft.Decision<RxRaft.Links.ClientRoute, RxRaft.Links.RouteEffect>;

namespace RxRaft.Links;

/// <summary>What happens to a <see cref="ClientRoute"/>.</summary>
internal closed record RouteInput
{
    public sealed record Start(Seq<string> Addresses) : RouteInput;

    public sealed record Tick : RouteInput;

    public sealed record LinkChanged(long Link, LinkCondition Condition) : RouteInput;
}

/// <summary>What a <see cref="ClientRoute"/> wants done.</summary>
internal closed record RouteEffect
{
    /// <summary>Connects to an address, and reconnects until the link is removed.</summary>
    public sealed record AddLink(long Link, string Address) : RouteEffect;

    public sealed record RemoveLink(long Link) : RouteEffect;

    /// <summary>Closes the connection of a link without a report, and dials its address again.</summary>
    public sealed record Reconnect(long Link) : RouteEffect;

    /// <summary>Tells the application that a connection has opened, or has a new problem.</summary>
    public sealed record Report(string Address, Option<string> Problem) : RouteEffect;

    /// <summary>Sends all requests to this link from now on, also the open ones.</summary>
    public sealed record Switch(Option<OpenLink> Best) : RouteEffect;
}

/// <summary>Decides to which nodes a client connects, and which of them gets its requests (§6.2).</summary>
/// <remarks>It keeps a connection to every member, so that a failover needs no handshake.</remarks>
/// <param name="ProbeInterval">While the best node cannot serve, the client looks for a better one this often, at first.</param>
internal sealed record ClientRoute(TimeSpan ProbeInterval) : IReducer<ClientRoute, RouteInput, RouteEffect>
{
    /// <summary>After these rounds the interval doubles, because all clients probe at once while the nodes hold an election.</summary>
    private const int QuickProbeRounds = 6;

    private const int MaxProbeFactor = 8;

    /// <summary>For each address. More than one, because a load balancer may lead a probe to a dead node.</summary>
    private const int MaxRunningProbes = 2;

    /// <summary>How long a connection to a foreign node stays, and a new client waits for a majority of its addresses.</summary>
    private static readonly TimeSpan ReviewDelay = TimeSpan.FromSeconds(1);

    public ClusterChoice Cluster { get; init; } = new();

    public KnownLevels Levels { get; private init; } = new();

    /// <inheritdoc cref="ClusterChoice.FindReplacement"/>
    public Option<ClusterIdentity> Replacement => Cluster.FindReplacement(Links);

    /// <summary>The link that gets the requests.</summary>
    public Option<OpenLink> Best { get; private init; }

    /// <summary>Grows whenever that link, its term or its leader changes.</summary>
    public long Version { get; private init; }

    public MonotonicTime Deadline => MonotonicTime.Min(NextProbes, NextReview);

    public Seq<OpenLink> OpenLinks =>
        Links.Choose(link => link.Condition is Open(var status) ? Some(new OpenLink(link.Id, status)) : None).Strict();

    /// <summary>Whether the first attempt at some address has not ended.</summary>
    public bool IsConnecting => Links.Exists(link => link is { Condition: Connecting, Origin: not LinkOrigin.Probe });

    /// <summary>Whether the client has reached the leader, and also a follower that would report its loss.</summary>
    public bool HasConfirmedLeader => Best.Case is OpenLink(_, var leader) && IsConfirmedLeader(leader);

    /// <summary>Says why some addresses are not connected; empty if all are.</summary>
    public string Problems =>
        string.Join("; ", DescribeLinks().Choose(link => link.Problem.Map(problem => $"{link.Address}: {problem}")));

    /// <summary>Returns each address with the reason why it is not connected, if there is one.</summary>
    public Seq<(string Address, Option<string> Problem)> DescribeLinks() => Links
        .Filter(link => link.Origin != LinkOrigin.Probe)
        .Map(link => (link.Address, link.Condition is Open ? None : Some(Describe(link))))
        .Strict();

    /// <summary>The end of subscriptions that would wait for ever: no address serves clients, or the cluster was replaced.</summary>
    public Option<RequestOutcome.Rejected> Refusal =>
        Replacement.IsSome || (!Links.IsEmpty && Links.ForAll(link => link.Condition is Failed { ServesNoClients: true }))
            ? new RequestOutcome.Rejected(RejectionCause.InvalidRequest, Problems)
            : None;

    private Seq<ClientLink> Links { get; init; }

    private long AddedLinks { get; init; }

    private MonotonicTime NextProbes { get; init; } = MonotonicTime.Never;

    private MonotonicTime NextReview { get; init; } = MonotonicTime.Never;

    /// <summary>The number of rounds since the best node could last serve.</summary>
    private int ProbeRounds { get; init; }

    public Next Step(RouteInput input, MonotonicTime now) => IsRepeatedFailure(input) ? this : Apply(input, now)
        .Then(route => route.LearnLevels())
        .Then(route => route.SelectBest())
        .Then(route => route.FollowMembers())
        .Then(route => route.PlanProbes(now))
        .Then(route => route.PlanReview(now));

    /// <summary>Of equal nodes, the current one stays.</summary>
    public Option<OpenLink> FindBest(Seq<OpenLink> candidates) => candidates.FindBest(link => (link.Status.Rank, IsBest(link.Id)));

    /// <summary>Links may be idle only while the client <see cref="HasConfirmedLeader"/>.</summary>
    /// <remarks>A node that has not reported the current term may be a former leader that has failed.</remarks>
    public LinkUrgency GetUrgency(long link) =>
        Best.Case is not OpenLink(_, var leader) || !IsConfirmedLeader(leader) ? LinkUrgency.Urgent
        : !Links.Exists(other => other.Id == link && other.Condition is Open(var status) && status.Term == leader.Term) ? LinkUrgency.Urgent
        : IsBest(link) ? LinkUrgency.Idle
        : LinkUrgency.Standby;

    private static (long, ulong, ulong) Identify(Option<OpenLink> best) =>
        best.Case is OpenLink link ? (link.Id, link.Status.Term, link.Status.Leader) : default;

    /// <summary>Whether a link has reached a node that does not call this address its own.</summary>
    private static bool MayBeBalanced(ClientLink link) => link is { Origin: LinkOrigin.Configured, Condition: Open(var status) }
        && !status.Members.Exists(new MemberAddress(status.Node, link.Address).Equals);

    /// <summary>While a node is down, nearly all inputs are of this kind, and they change nothing.</summary>
    private bool IsRepeatedFailure(RouteInput input) =>
        input is RouteInput.LinkChanged(var id, Failed failure) && Links.Exists(link => link.Id == id && link.Condition == failure);

    private string Describe(ClientLink link) =>
        link.Condition is Foreign foreign ? Cluster.Explain(foreign.Status, Links) : link.Problem.IfNone("connecting");

    private Next Apply(RouteInput input, MonotonicTime now) => input switch
    {
        RouteInput.Start(var addresses) => AddAll(addresses, LinkOrigin.Configured),
        RouteInput.Tick => ReviewIfDue(now).Then(route => now < route.NextProbes ? route : route.Probe(now)),
        RouteInput.LinkChanged(var id, var condition) =>
            Links.Find(link => link.Id == id).Case is ClientLink changed ? OnChange(changed, condition) : this,
    };

    private Next OnChange(ClientLink link, LinkCondition condition)
    {
        var answers = Set(link with { Condition = condition }).State.Links;
        var chosen = this with { Cluster = Cluster.Update(answers) };
        return chosen.Record(link, chosen.Classify(link, condition)).Then(route => route.ClassifyAll());
    }

    /// <summary>Only a connection to the client's own cluster counts as open.</summary>
    private LinkCondition Classify(ClientLink link, LinkCondition condition) => condition switch
    {
        Open(var status) when !Cluster.Includes(status) => new Foreign(status, IsConnected: true, link.Problem),
        Foreign(var status, IsConnected: true, _) when Cluster.Includes(status) => new Open(status),
        Connecting or Open or Foreign or Failed => condition,
    };

    private Next ClassifyAll() => new Next(this).ThenEach(
        Links.Keep(link => link.LastStatus.IsSome), (route, link) => route.Record(link, Classify(link, link.Condition)));

    private Next ReviewIfDue(MonotonicTime now)
    {
        if (now < NextReview) return this;

        var chosen = this with { Cluster = Cluster.EndWait(Links), NextReview = MonotonicTime.Never };
        return chosen.ClassifyAll().Then(route => new Next(route).ThenEach(route.Links, (current, link) => current.LeaveIfForeign(link)));
    }

    /// <summary>The address may lead to the right node by now, but only a new connection shows that.</summary>
    private Next LeaveIfForeign(ClientLink link)
    {
        if (link.Condition is not Foreign(var status, IsConnected: true, var reported)) return this;

        var problem = Cluster.Explain(status, Links);
        var left = Set(link with { Condition = new Foreign(status, IsConnected: false, problem) }).With(new RouteEffect.Reconnect(link.Id));

        // A blank node is usual while a cluster starts or grows.
        return reported.Is(problem) || status.Cluster == ClusterIdentity.None
            ? left
            : left.With(new RouteEffect.Report(link.Address, problem));
    }

    private Next PlanReview(MonotonicTime now) => Links.Exists(link => link.Condition is Foreign { IsConnected: true })
        ? this with { NextReview = MonotonicTime.Min(NextReview, now + ReviewDelay) }
        : this with { NextReview = MonotonicTime.Never };

    private Next Record(ClientLink link, LinkCondition condition) => (link, condition) switch
    {
        ({ Origin: LinkOrigin.Probe }, Open { Status.CanServe: true }) => Adopt(link with { Condition = condition }),
        ({ Origin: LinkOrigin.Probe }, _) => RemoveAll(other => other.Id == link.Id),
        ({ Condition: not Open }, Open) => Set(link with { Condition = condition }).With(new RouteEffect.Report(link.Address, None)),
        (_, Failed(var problem, _)) when problem != (link.Condition as Failed)?.Problem =>
            Set(link with { Condition = condition }).With(new RouteEffect.Report(link.Address, problem)),
        _ => Set(link with { Condition = condition }),
    };

    /// <summary>Opens a second connection to each address that may be a load balancer. The first one still serves stale reads.</summary>
    private Next Probe(MonotonicTime now)
    {
        var rounds = ProbeRounds + 1;
        var interval = new Backoff(ProbeInterval, MaxProbeFactor * ProbeInterval).GetDelay(rounds - QuickProbeRounds + 2);
        var addresses = Links.Filter(MayBeBalanced).Map(link => link.Address).Filter(address => CountProbes(address) < MaxRunningProbes);
        return (this with { NextProbes = now + interval, ProbeRounds = rounds }).AddAll(addresses, LinkOrigin.Probe);
    }

    private int CountProbes(string address) => Links.Filter(link => link.Origin == LinkOrigin.Probe && link.Address == address).Count;

    private Next Adopt(ClientLink probe) => Set(probe with { Origin = LinkOrigin.Configured })
        .Then(route => route.RemoveAll(link => link.Address == probe.Address && link.Id != probe.Id))
        .With(new RouteEffect.Report(probe.Address, None));

    private Next PlanProbes(MonotonicTime now) => Best.Exists(best => !best.Status.CanServe)
        ? this with { NextProbes = NextProbes == MonotonicTime.Never ? now + ProbeInterval : NextProbes }
        : (this with { NextProbes = MonotonicTime.Never, ProbeRounds = 0 }).RemoveAll(link => link.Origin == LinkOrigin.Probe);

    private Next LearnLevels() => this with { Levels = Levels.Update(Cluster.Own, OpenLinks) };

    private Next SelectBest()
    {
        var best = FindBest(OpenLinks);
        return Identify(best) == Identify(Best)
            ? this with { Best = best }
            : new Next(this with { Best = best, Version = Version + 1 }, new RouteEffect.Switch(best));
    }

    /// <summary>Connects to the members that no configured address reaches, and disconnects from former ones.</summary>
    private Next FollowMembers()
    {
        if (Best.Case is not OpenLink { Status.Members: { IsEmpty: false } members }) return this;

        // The node that has sent the list stays: it may not know its own address.
        var wanted = members.Filter(member => !IsReachedAsConfigured(member.Node)).Map(member => member.Address).Strict();
        return RemoveAll(link => link.Origin == LinkOrigin.Learned && !wanted.Exists(link.Address.Equals) && !IsBest(link.Id))
            .Then(route => route.AddAll(wanted, LinkOrigin.Learned));
    }

    private bool IsReachedAsConfigured(NodeId node) =>
        Links.Exists(link => link is { Origin: LinkOrigin.Configured, Condition: Open(var status) } && status.Node == node);

    private bool IsConfirmedLeader(ServerStatus leader) => leader.CanServe && leader.Leader == leader.Node.Value && Links.Exists(link =>
        link.Condition is Open(var other) && other.Node != leader.Node && other.CanServe && other.Term == leader.Term);

    private bool IsBest(long link) => Best.Exists(best => best.Id == link);

    private Next AddAll(Seq<string> addresses, LinkOrigin origin) =>
        new Next(this).ThenEach(addresses, (route, address) => route.Add(address, origin));

    private Next Add(string address, LinkOrigin origin)
    {
        if (origin != LinkOrigin.Probe && Links.Exists(link => link.Address == address)) return this;

        var added = new ClientLink(AddedLinks + 1, address, origin, new Connecting());
        return new(this with { Links = Links.Add(added), AddedLinks = added.Id }, new RouteEffect.AddLink(added.Id, address));
    }

    private Next RemoveAll(Func<ClientLink, bool> isSelected) => new(
        this with { Links = Links.Keep(link => !isSelected(link)) },
        Links.Filter(isSelected).Map(RouteEffect (link) => new RouteEffect.RemoveLink(link.Id)).Strict());

    private Next Set(ClientLink link) => this with { Links = Links.Update(other => other.Id == link.Id, _ => link) };
}
