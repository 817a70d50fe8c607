namespace RxRaft.Links;

/// <summary>Decides which cluster is a client's own. Several can have the same name, and an address can pass from one to another.</summary>
/// <remarks>
/// An addition to §6.1. A client keeps the first cluster that it has chosen, because its leases and tokens mean nothing in
/// another one. It moves only to a cluster that a later restore or recovery has made of its data. That one waits for the old leases.
/// </remarks>
/// <param name="Own">None until the client has chosen.</param>
/// <param name="RestoreTerm">That of its own cluster.</param>
internal sealed record ClusterChoice(ClusterIdentity Own = default, Term RestoreTerm = default)
{
    private bool IsMade => Own != ClusterIdentity.None;

    public bool Includes(ServerStatus node) => IsMade && node.Cluster == Own;

    /// <summary>Chooses the cluster at a majority of the configured addresses, and later follows a restore.</summary>
    public ClusterChoice Update(Seq<ClientLink> links)
    {
        if (!IsMade) return Choose(FindMajority(links));

        // The term of its own cluster grows once, when that begins to serve.
        var answers = GetAnswers(links);
        var current = Choose(answers.Find(node => Includes(node) && node.RestoreTerm > RestoreTerm));
        return current.Choose(answers.Find(node => node.CanServe && current.MayFollow(node) && IsOutOfService(links)));
    }

    /// <summary>Chooses the cluster with the most answers, after the other addresses have had their time.</summary>
    /// <remarks>It breaks a tie only against a node that a restore has left behind.</remarks>
    public ClusterChoice EndWait(Seq<ClientLink> links)
    {
        if (IsMade) return this;

        var answers = GetAnswers(links).Keep(node => !IsTooSmall(node, links));
        return Choose(answers.Find(node => answers.ForAll(other => Wins(node, other))));

        bool Wins(ServerStatus node, ServerStatus other) => node.Cluster == other.Cluster
            || Count(answers, node.Cluster) > Count(answers, other.Cluster)
            || (node.Cluster.HasSameOrigin(other.Cluster) && node.CanServe && !other.CanServe);
    }

    /// <summary>Returns a cluster that serves at most of the addresses instead of the client's own, and cannot be followed.</summary>
    /// <remarks>Never an earlier one of the same origin: a restart, which is the remedy, would take the process back to it.</remarks>
    public Option<ClusterIdentity> FindReplacement(Seq<ClientLink> links) => FindMajority(links)
        .Map(node => node.Cluster)
        .Filter(cluster => !cluster.HasSameOrigin(Own) && IsOutOfService(links))
        .Filter(cluster => GetAnswers(links).Exists(node => node.Cluster == cluster && node.CanServe));

    /// <summary>Says why the client does not use a node.</summary>
    public string Explain(ServerStatus node, Seq<ClientLink> links)
    {
        if (node.Cluster == ClusterIdentity.None) return $"{node.Node} belongs to no cluster yet";

        var subject = $"{node.Node} belongs to the cluster {node.Cluster}";
        if (!IsMade)
            return IsTooSmall(node, links)
                ? $"{subject}, which has too few nodes for the Addresses of this client: correct this address, or remove the others"
                : $"{subject}, but too few Addresses confirm it: if this lasts, other addresses lead to another cluster";

        if (MayFollow(node)) return $"{subject}, which was restored after {Own}: the client moves there when only that cluster serves";

        return node.Cluster.HasSameOrigin(Own)
            ? $"{subject}, but this client uses {Own}, which was restored later: stop that node, or restart this process to go back"
            : $"{subject}, but this client uses {Own}: correct the address, or restart this process if the cluster was re-created";
    }

    private static Seq<ClientLink> GetConfigured(Seq<ClientLink> links) => links.Keep(link => link.Origin == LinkOrigin.Configured);

    private static Seq<ServerStatus> GetAnswers(Seq<ClientLink> links) =>
        links.Choose(link => link.LastStatus).Strict().Keep(node => node.Cluster != ClusterIdentity.None);

    private static int Count(Seq<ServerStatus> answers, ClusterIdentity cluster) => answers.Filter(node => node.Cluster == cluster).Count;

    /// <returns>Any node of that cluster.</returns>
    private static Option<ServerStatus> FindMajority(Seq<ClientLink> links)
    {
        var configured = GetConfigured(links);
        var answers = GetAnswers(configured);
        return answers.Find(node => 2 * Count(answers, node.Cluster) > configured.Count);
    }

    /// <summary>Whether most of the addresses cannot be those of this node's cluster.</summary>
    /// <remarks>A restored cluster has forgotten its former members, so its size proves nothing.</remarks>
    private static bool IsTooSmall(ServerStatus node, Seq<ClientLink> links) =>
        node.RestoreTerm == Term.Zero && 2L * node.KnownNodes < GetConfigured(links).Count;

    private ClusterChoice Choose(Option<ServerStatus> one) => one.Case is ServerStatus node ? new(node.Cluster, node.RestoreTerm) : this;

    private bool MayFollow(ServerStatus node) => node.Cluster.HasSameOrigin(Own) && node.RestoreTerm > RestoreTerm;

    /// <remarks>A cluster that only holds an election keeps its clients.</remarks>
    private bool IsOutOfService(Seq<ClientLink> links)
    {
        var own = GetAnswers(links).Keep(Includes);
        var count = NodeSet.From(own.Map(node => node.Node)).Count;     // two addresses may lead to one node
        return !own.Exists(node => node.CanServe || (node.IsReady && 2 * count > node.Members.Count));
    }
}
