using LanguageExt.ClassInstances;
using Ids = LanguageExt.Set<RxRaft.Protocol.Ascending<long>, long>;

namespace RxRaft.Links;

/// <summary>An accepted connection from the host with this IP address. A later one has a higher id.</summary>
internal sealed record AcceptedConnection(long Id, string Host, MonotonicTime Since);

/// <summary>The connections that wait for their first bytes, or are ready for a handshake.</summary>
/// <remarks>Anybody can open thousands of them, and their loop also answers the peers. So no operation visits them all.</remarks>
internal sealed record WaitingConnections
{
    public int Count => All.Count;

    public int ReadyCount => All.Count - Silent.Count;

    public Option<AcceptedConnection> OldestSilent => Silent.IsEmpty ? None : All[(long)Silent.Min];

    /// <summary>The oldest connection of the hosts that have the most. There must be one.</summary>
    public AcceptedConnection OldestOfLargestHost => All[(((int, long Id))OldestOfEachHost.Min).Id];

    private Map<Ascending<long>, long, AcceptedConnection> All { get; init; }

    private Ids Silent { get; init; }

    private Map<OrdStringOrdinal, string, HostQueue> Hosts { get; init; }

    /// <summary>The host with the most connections comes first.</summary>
    private Set<Ascending<(int NegatedCount, long Id)>, (int NegatedCount, long Id)> OldestOfEachHost { get; init; }

    /// <summary>The negated ids, so that the newest comes first.</summary>
    private Ids NewestReadyOfEachHost { get; init; }

    /// <summary>Returns the newest ready connection of each host, newest first, for at most so many hosts.</summary>
    public Seq<AcceptedConnection> GetNewestReady(int maxHosts)
    {
        var newest = Seq<AcceptedConnection>();
        foreach (var negatedId in NewestReadyOfEachHost)
        {
            if (newest.Count == maxHosts) break;
            newest = newest.Add(All[-negatedId]);
        }

        return newest;
    }

    public WaitingConnections Add(AcceptedConnection connection) =>
        (this with { All = All.Add(connection.Id, connection), Silent = Silent.Add(connection.Id) })
            .UpdateHost(connection.Host, queue => queue with { All = queue.All.Add(connection.Id) });

    /// <summary>Ignores a connection that does not wait.</summary>
    public WaitingConnections MarkReady(long id) => Silent.Contains(id)
        ? (this with { Silent = Silent.Remove(id) }).UpdateHost(All[id].Host, queue => queue with { Ready = queue.Ready.Add(id) })
        : this;

    /// <inheritdoc cref="MarkReady"/>
    public WaitingConnections Remove(long id) => All.ContainsKey(id)
        ? (this with { All = All.Remove(id), Silent = Silent.Remove(id) })
            .UpdateHost(All[id].Host, queue => new(queue.All.Remove(id), queue.Ready.Remove(id)))
        : this;

    private WaitingConnections UpdateHost(string host, Func<HostQueue, HostQueue> change)
    {
        var before = Hosts.Find(host).IfNone(HostQueue.Empty);
        var after = change(before);
        var oldest = before.All.IsEmpty ? OldestOfEachHost : OldestOfEachHost.Remove(before.OldestKey);
        var newest = before.Ready.IsEmpty ? NewestReadyOfEachHost : NewestReadyOfEachHost.Remove(before.NewestReadyKey);
        return this with
        {
            Hosts = after.All.IsEmpty ? Hosts.Remove(host) : Hosts.AddOrUpdate(host, after),
            OldestOfEachHost = after.All.IsEmpty ? oldest : oldest.Add(after.OldestKey),
            NewestReadyOfEachHost = after.Ready.IsEmpty ? newest : newest.Add(after.NewestReadyKey),
        };
    }

    private sealed record HostQueue(Ids All, Ids Ready)
    {
        public static readonly HostQueue Empty = new(default, default);

        public (int, long) OldestKey => (-All.Count, (long)All.Min);

        public long NewestReadyKey => -(long)Ready.Max;
    }
}
