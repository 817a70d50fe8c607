using System.Collections.Generic;
using System.Linq;
using System.Threading;
using QuerySet = System.Collections.Generic.HashSet<RxRaft.ILiveQuery>;

namespace RxRaft;

/// <summary>Makes the queries of a view evaluate the same state, although each runs at its own pace. Thread-safe.</summary>
/// <remarks>
/// Views with the same queries form a <i>group</i>. A <i>round</i> is a state that no query of a group may skip. There each query hands in
/// the results that have changed, and goes on without waiting. The last one publishes them. Under load that one also opens the next
/// round, at the state that it takes next anyway. So the slowest query does no further work for views.
/// </remarks>
/// <param name="getLatest">Returns the latest state of the node.</param>
/// <param name="skipsStates">False in virtual time, where each query gets each state, and each state is a round.</param>
/// <param name="wake">Makes all queries call <see cref="Take"/> again.</param>
internal sealed class ViewRounds<TState>(Func<AppliedState<TState>> getLatest, bool skipsStates, Action wake)
{
    private readonly Lock gate = new();
    private readonly Dictionary<QuerySet, Group> groups = new(QuerySet.CreateSetComparer());
    private readonly Dictionary<ILiveQuery, List<Group>> groupsByQuery = [];

    /// <summary>Adds a view to the group of its queries.</summary>
    public Group Join(QuerySet queries)
    {
        lock (gate)
        {
            var group = groups.GetValueOrDefault(queries) ?? AddGroup(queries);
            group.ViewCount++;
            return group;
        }
    }

    public void Leave(Group group, LiveView view)
    {
        lock (gate)
        {
            group.Syncs.Remove(view);
            if (--group.ViewCount > 0) return;

            groups.Remove([.. group.Members.Keys]);
            foreach (var query in group.Members.Keys)
            {
                groupsByQuery[query].Remove(group);
                if (groupsByQuery[query] is []) groupsByQuery.Remove(query);
            }
        }
    }

    /// <summary>Asks for a round at the latest state or a later one, even if no command comes. The caller wakes the queries.</summary>
    /// <param name="synced">A view whose sync that round confirms.</param>
    public void Request(Group group, LiveView? synced = null)
    {
        lock (gate)
        {
            group.Requested = getLatest().Version;
            if (synced is not null) group.Syncs.Add(synced);
        }
    }

    /// <summary>Returns the state that a query takes next, and the rounds up to that state, oldest first.</summary>
    /// <remarks>The state is read within the lock, so that no round opens at a state which one of its queries has passed.</remarks>
    public (AppliedState<TState> Next, Round[] Rounds) Take(ILiveQuery query, AppliedState<TState> offered)
    {
        var (next, due, needsOthers) = (offered, new List<Round>(), false);
        lock (gate)
        {
            if (skipsStates) next = getLatest();
            if (!groupsByQuery.TryGetValue(query, out var own)) return (next, []);

            foreach (var group in own)
            {
                var mayOpen = !skipsStates || (!group.HasOpenRound && (group.Slowest ?? query) == query);
                if (mayOpen && group.NeedsRoundAt(next.Version))
                {
                    group.Open(next);
                    needsOthers |= skipsStates && group.Members.Count > 1;
                }

                var rounds = group.Members[query].Rounds;
                while (rounds.TryPeek(out var round) && round.State.Version.CompareTo(next.Version) <= 0) due.Add(rounds.Dequeue());
            }
        }

        if (needsOthers) wake();
        return (next, [.. due.OrderBy(round => round.State.Version)]);
    }

    /// <summary>Hands in the results of a query that is at the state of a round.</summary>
    public void Finish(ILiveQuery query, Round round)
    {
        var group = round.Group;
        var buffer = group.Members[query].Buffer;
        var results = buffer.ToArray();
        buffer.Clear();
        buffer.TrimExcess();        // or each later Clear would take as long as that of the largest round

        bool needsNext;
        lock (gate)
        {
            round.Results.Add(results);
            if (round.Results.Count < group.Members.Count) return;

            needsNext = skipsStates && group.Members.Count > 1 && group.NeedsRoundAt(getLatest().Version);
            group.HasOpenRound = false;
            group.Slowest = needsNext ? query : null;
        }

        round.Publish();        // the next round cannot overtake this one, because it needs this query too
        if (needsNext) wake();
    }

    /// <summary>Asks for a round in all groups of a query, because it has corrected a result without a new state.</summary>
    public void RequestAll(ILiveQuery query)
    {
        lock (gate)
            foreach (var group in groupsByQuery.GetValueOrDefault(query) ?? []) Request(group);
        wake();
    }

    private Group AddGroup(QuerySet queries)
    {
        var group = groups[queries] = new(queries, getLatest().Version);
        foreach (var query in queries) (groupsByQuery.GetValueOrDefault(query) ?? (groupsByQuery[query] = [])).Add(group);
        return group;
    }

    /// <summary>The views that have the same queries.</summary>
    /// <param name="opened">No query has passed this version. Later it is that of the last round.</param>
    internal sealed class Group(QuerySet queries, (long, ulong) opened)
    {
        public Dictionary<ILiveQuery, Member> Members { get; } = queries.ToDictionary(query => query, _ => new Member([], []));

        public System.Collections.Generic.HashSet<LiveView> Syncs { get; private set; } = [];

        public int ViewCount { get; set; }

        public bool HasOpenRound { get; set; }

        /// <summary>The query that opens the next round; null if any may.</summary>
        public ILiveQuery? Slowest { get; set; }

        /// <summary>The lowest version for a round that was asked for.</summary>
        public (long, ulong)? Requested { get; set; }

        public bool NeedsRoundAt((long, ulong) version) => version.CompareTo(opened) > 0 || MeetsRequest(version);

        public void Open(AppliedState<TState> state)
        {
            var meetsRequest = MeetsRequest(state.Version);
            var round = new Round(this, state, meetsRequest ? Syncs : Enumerable.Empty<LiveView>());
            if (meetsRequest) (Requested, Syncs) = (null, []);

            opened = state.Version;
            HasOpenRound = true;
            foreach (var member in Members.Values) member.Rounds.Enqueue(round);
        }

        private bool MeetsRequest((long, ulong) version) => Requested?.CompareTo(version) <= 0;
    }

    /// <summary>One query of a group.</summary>
    /// <param name="Rounds">Those that it has not taken yet.</param>
    /// <param name="Buffer">Its results since its last round. Only the thread of the query uses it.</param>
    internal sealed record Member(Queue<Round> Rounds, Dictionary<QuerySubscription, QueryValue> Buffer);

    internal sealed record Round(Group Group, AppliedState<TState> State, IEnumerable<LiveView> Syncs)
    {
        /// <summary>One array from each query that has finished.</summary>
        public List<KeyValuePair<QuerySubscription, QueryValue>[]> Results { get; } = [];

        public void Publish()
        {
            var results = Results.SelectMany(ofQuery => ofQuery);
            foreach (var (subscription, value) in results) subscription.View.Collect(subscription.Position, value);
            foreach (var view in results.Select(result => result.Key.View).Distinct()) view.Publish(State.Entry.Index);
            foreach (var view in Syncs) view.ConfirmSync();
        }
    }
}
