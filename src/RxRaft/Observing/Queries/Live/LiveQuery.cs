using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reactive.Disposables;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft;

/// <summary>A <see cref="LiveQuery{TState}"/> of any types.</summary>
internal interface ILiveQuery;

/// <summary>The observers of one query, grouped by their arguments. It runs the query once for each group that may have changed.</summary>
/// <remarks>
/// It takes one state at a time, on its own scheduler, so a slow query delays no other. Other threads only queue subscriptions and
/// their disposals.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The subject holds no resources")]
internal sealed class LiveQuery<TState> : ILiveQuery
{
    private readonly RaftQuery query;
    private readonly LiveQueryServices<TState> services;
    private readonly QueryCounters counters;
    private readonly ViewRounds<TState> rounds;
    private readonly Action wake;
    private readonly Subject<AppliedState<TState>> states = new();
    private readonly Dictionary<Fingerprint, LiveResult> results = [];
    private readonly DeclaredKeys<TState>? keys;     // null if the query has none
    private readonly Sweep sweep;
    private readonly ObserverScheduler scheduler;
    private AppliedState<TState> current;
    private (long Epoch, ulong Index) changedAt;        // the version since which the state has been the same
    private object? boxedState;
    private long evaluations;

    private readonly Lock gate = new();     // for the following fields
    private readonly LinkedList<QuerySubscription> joining = [];
    private List<LinkedListNode<QuerySubscription>> leaving = [];
    private int subscriptionCount;          // includes those that are leaving

    /// <param name="wake">Asks for the latest state once more.</param>
    public LiveQuery(RaftQuery query, LiveQueryServices<TState> services, QueryCounters counters, ViewRounds<TState> rounds, Action wake)
    {
        (this.query, this.services, this.counters, this.rounds, this.wake) = (query, services, counters, rounds, wake);
        keys = DeclaredKeys<TState>.Create(query, services);
        sweep = new(results.Values, services.Timers, services.Now, wake);
        scheduler = services.CreateScheduler();
        states.DeliverLatestOn(scheduler).Subscribe(Update, End, () => End(reason: null));
    }

    public IObserver<AppliedState<TState>> States => states;

    /// <summary>A query that hangs stays in use, so that its later observers cannot take further threads.</summary>
    public bool IsUnused => Volatile.Read(ref subscriptionCount) == 0;

    /// <summary>Adds an observer, with the next state. For any thread.</summary>
    public IDisposable Add(QuerySubscription subscription)
    {
        lock (gate)
        {
            subscriptionCount++;
            return Disposable.Create((Owner: this, Node: joining.AddLast(subscription)), static entry => entry.Owner.Leave(entry.Node));
        }
    }

    private static void Publish(IEnumerable<QuerySubscription> subscriptions, QueryValue value)
    {
        foreach (var subscription in subscriptions) subscription.Publish(value);
    }

    private void Leave(LinkedListNode<QuerySubscription> entry)
    {
        lock (gate)
        {
            if (entry.List == joining)
            {
                joining.Remove(entry);
                subscriptionCount--;
            }
            else leaving.Add(entry);
        }

        wake();
    }

    private void Update(AppliedState<TState> offered)
    {
        var start = services.Now();
        evaluations = 0;
        var (next, due) = rounds.Take(this, offered);
        RemoveLeavers();
        for (var i = 0; i < due.Length; i++)
        {
            if (i == 0 || due[i].State.Version != current.Version) MoveTo(due[i].State);
            if (keys is not null) VerifyAwaited(due[i].Syncs);
            rounds.Finish(this, due[i]);
        }

        if (due is [] || next.Version != current.Version) MoveTo(next);

        var evaluationsWithoutSweep = evaluations;      // with it, the metric would suggest that keys save nothing
        foreach (var result in sweep.TakeDue())
            if (Refresh(result)) OnCorrected(result);

        counters.AddWork(evaluationsWithoutSweep, services.Now() - start);
    }

    private void MoveTo(AppliedState<TState> next)
    {
        var before = current;
        (current, boxedState) = (next, next.State);
        if (next.Epoch != before.Epoch) RefreshAll(repeatsValues: true);        // so that old clients learn of a new feature level
        else if (results.Count > 0 && !SameValue.IsSameState(before.State, next.State)) RefreshChanged(before);

        (scheduler as PacedScheduler)?.EndPacedWork();
        AddJoiners();
    }

    /// <summary>Runs the query for the views that wait until they are current, because that must not depend on declared keys.</summary>
    private void VerifyAwaited(IEnumerable<LiveView> views)
    {
        var evaluationsBefore = evaluations;
        foreach (var subscription in views.SelectMany(view => view.Subscriptions).Where(one => one.Query == query))
        {
            var result = results.GetValueOrDefault(subscription.Argument);
            var mayBeStale = result?.EvaluatedAt.CompareTo(changedAt) < 0;
            if (mayBeStale && Refresh(result!)) OnCorrected(result!);
        }

        evaluations = evaluationsBefore;        // as for the sweep
    }

    private void OnCorrected(LiveResult result)
    {
        keys?.ReportStale(result);
        rounds.RequestAll(this);
    }

    private void RefreshChanged(AppliedState<TState> before)
    {
        changedAt = current.Version;
        if (keys is null
            || (!services.ChecksEachState && keys.HasTooManyCommands(before, current, results.Count))
            || keys.FindChanged(before, current, results.Count) is not { } named)
        {
            RefreshAll(repeatsValues: false);
            return;
        }

        foreach (var result in named) Refresh(result);
        if (!services.ChecksEachState)
        {
            sweep.Request();
            return;
        }

        foreach (var result in results.Values)
            if (!named.Contains(result) && Refresh(result)) keys.ReportMissed(result, before, current);
    }

    private void RefreshAll(bool repeatsValues)
    {
        foreach (var result in results.Values) Refresh(result, repeatsValues);
    }

    /// <returns>Whether the observers have got a value.</returns>
    private bool Refresh(LiveResult result, bool repeatsValue = false)
    {
        if (Evaluate(result, repeatsValue) is not { } value) return false;

        Publish(result.Subscriptions, value);
        return true;
    }

    private QueryValue? Evaluate(LiveResult result, bool needsValue)
    {
        evaluations++;
        result.EvaluatedAt = current.Version;
        try
        {
            return EvaluateWithKeys(result, needsValue);
        }
        catch (Exception failure)
        {
            Fail(result, failure);
            return null;
        }
    }

    private QueryValue? EvaluateWithKeys(LiveResult result, bool needsValue)
    {
        keys?.OnEvaluating();
        try
        {
            return result.Evaluate(current.Entry.Index, boxedState, needsValue);
        }
        finally
        {
            keys?.OnEvaluated(result);
        }
    }

    private void AddJoiners()
    {
        foreach (var joiners in TakeJoiners().Where(TryAttach).ToLookup(joiner => results[joiner.Value.Argument], joiner => joiner.Value))
        {
            var (result, known) = (joiners.Key, joiners.Key.Fingerprint);
            if (Evaluate(result, needsValue: true) is not { } value) continue;

            var wasStale = known is not null && known != value.Fingerprint;
            Publish(wasStale ? result.Subscriptions : joiners, value);
            if (wasStale) OnCorrected(result);
        }
    }

    private List<LinkedListNode<QuerySubscription>> TakeJoiners()
    {
        var joiners = new List<LinkedListNode<QuerySubscription>>();
        lock (gate)
        {
            while (joining.First is { } first && first.Value.View.FirstIndex <= current.Entry.Index)
            {
                joining.RemoveFirst();
                joiners.Add(first);
            }
        }

        return joiners;
    }

    /// <returns>False if its argument was rejected.</returns>
    private bool TryAttach(LinkedListNode<QuerySubscription> joiner)
    {
        var subscription = joiner.Value;
        if ((results.GetValueOrDefault(subscription.Argument) ?? CreateResult(subscription)) is not { } result) return false;

        result.MaxFrameBytes = Math.Max(result.MaxFrameBytes, subscription.View.MaxFrameBytes);
        result.Subscriptions.AddLast(joiner);
        return true;
    }

    private LiveResult? CreateResult(QuerySubscription subscription)
    {
        var bound = services.Table.BindResult(query, subscription.Argument);
        if (bound.Case is not LiveResult result)
        {
            subscription.View.End(new RaftRequestException((RequestOutcome.Rejected)bound));
            return null;
        }

        results.Add(result.Argument, result);
        keys?.Add(result);
        return result;
    }

    private void RemoveLeavers()
    {
        List<LinkedListNode<QuerySubscription>> leavers;
        lock (gate)
        {
            (leavers, leaving) = (leaving, []);
            subscriptionCount -= leavers.Count;
        }

        foreach (var leaver in leavers)
        {
            leaver.Value.Buffer?.Remove(leaver.Value);              // no round takes it while another query hangs
            if (leaver.List is not { } subscriptions) continue;     // it has failed

            subscriptions.Remove(leaver);
            if (subscriptions.Count == 0) Remove(results[leaver.Value.Argument]);
        }
    }

    private void Fail(LiveResult result, Exception failure)
    {
        var rejection = services.Table.DescribeFailure(query.Name, failure);
        foreach (var subscription in result.Subscriptions) subscription.View.End(new RaftRequestException(rejection));
        result.Subscriptions.Clear();
        Remove(result);
    }

    private void Remove(LiveResult result)
    {
        results.Remove(result.Argument);
        keys?.Remove(result);
    }

    private void End(Exception? reason)
    {
        QuerySubscription[] joiners;
        lock (gate) joiners = [.. joining];
        foreach (var subscription in results.Values.SelectMany(result => result.Subscriptions).Concat(joiners))
            subscription.View.End(reason);
    }
}
