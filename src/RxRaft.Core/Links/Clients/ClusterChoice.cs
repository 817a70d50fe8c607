namespace RxRaft.Links;

/// <summary>Decides which cluster is a client's own. Several can have the same name, and an address can pass from one to another.</summary>
/// <remarks>
/// An addition to §6.1. A client keeps the first cluster that it has chosen, because its leases, tokens and settings mean nothing in
/// another one. It moves only to a cluster that a restore or recovery has made from the same data. That one waits for the old leases.
/// </remarks>
/// <param name="Own">None until the client has chosen.</param>
/// <param name="Former">The clusters that it has left. It never returns to them.</param>
internal sealed record ClusterChoice(ClusterIdentity Own = default, Seq<ClusterIdentity> Former = default)
{
    private bool IsMade => Own != ClusterIdentity.None;

    public bool Includes(ServerStatus node) => IsMade && node.Cluster == Own;

    /// <summary>Chooses the cluster at a majority of the configured addresses, and later follows a restore.</summary>
    public ClusterChoice Update(Seq<ClientLink> links)
    {
        if (!IsMade) return this with { Own = FindMajority(links).IfNone(Own) };

        return GetAnswers(links).Find(IsSuccessor).Case is ServerStatus successor && IsOutOfService(links)
            ? new(successor.Cluster, Former.Add(Own))
            : this;
    }

    /// <summary>Chooses the cluster with the most answers, after the other addresses have had their time.</summary>
    /// <remarks>It breaks a tie only against a node that a restore has left behind.</remarks>
    public ClusterChoice EndWait(Seq<ClientLink> links)
    {
        if (IsMade) return this;

        var answers = GetAnswers(links).Keep(node => !IsTooSmall(node, links));
        return this with { Own = answers.Find(node => answers.ForAll(other => Wins(node, other))).Map(node => node.Cluster).IfNone(Own) };

        bool Wins(ServerStatus node, ServerStatus other) => node.Cluster == other.Cluster
            || Count(answers, node.Cluster) > Count(answers, other.Cluster)
            || (node.Cluster.HasSameOrigin(other.Cluster) && node.CanServe && !other.CanServe);
    }

    /// <summary>Returns a cluster that serves at most of the addresses instead of the client's own, and cannot be followed.</summary>
    public Option<ClusterIdentity> FindReplacement(Seq<ClientLink> links) => FindMajority(links).Filter(cluster =>
        cluster != Own && IsOutOfService(links) && GetAnswers(links).Exists(node => node.Cluster == cluster && node.CanServe));

    /// <summary>Says why the client does not use a node.</summary>
    public string Explain(ServerStatus node, Seq<ClientLink> links)
    {
        if (node.Cluster == ClusterIdentity.None) return $"{node.Node} belongs to no cluster yet";

        var subject = $"{node.Node} belongs to the cluster {node.Cluster}";
        if (!IsMade)
            return IsTooSmall(node, links)
                ? $"{subject}, which has too few nodes for the Addresses of this client: correct this address, or remove the others"
                : $"{subject}, but too few Addresses confirm it: if this lasts, other addresses lead to another cluster";

        return MayFollow(node.Cluster)
            ? $"{subject}, which has the same origin as {Own}: the client moves there when only that cluster serves"
            : $"{subject}, but this client uses {Own}: correct the address, or restart this process if the cluster was founded anew";
    }

    private static Seq<ClientLink> GetConfigured(Seq<ClientLink> links) => links.Keep(link => link.Origin == LinkOrigin.Configured);

    private static Seq<ServerStatus> GetAnswers(Seq<ClientLink> links) =>
        links.Choose(link => link.LastStatus).Strict().Keep(node => node.Cluster != ClusterIdentity.None);

    private static int Count(Seq<ServerStatus> answers, ClusterIdentity cluster) => answers.Filter(node => node.Cluster == cluster).Count;

    private static Option<ClusterIdentity> FindMajority(Seq<ClientLink> links)
    {
        var configured = GetConfigured(links);
        var answers = GetAnswers(configured);
        return answers.Map(node => node.Cluster).Find(cluster => 2 * Count(answers, cluster) > configured.Count);
    }

    /// <summary>Whether most of the addresses cannot be those of this node's cluster.</summary>
    private static bool IsTooSmall(ServerStatus node, Seq<ClientLink> links) => 2L * node.KnownNodes < GetConfigured(links).Count;

    private bool MayFollow(ClusterIdentity other) => other != Own && other.HasSameOrigin(Own) && !Former.Exists(left => left == other);

    private bool IsSuccessor(ServerStatus node) => node.CanServe && MayFollow(node.Cluster);

    /// <remarks>A cluster that only holds an election keeps its clients.</remarks>
    private bool IsOutOfService(Seq<ClientLink> links)
    {
        var own = GetAnswers(links).Keep(Includes);
        var count = NodeSet.From(own.Map(node => node.Node)).Count;     // two addresses may lead to one node
        return !own.Exists(node => node.CanServe || (node.IsReady && 2 * count > node.Members.Count));
    }
}
