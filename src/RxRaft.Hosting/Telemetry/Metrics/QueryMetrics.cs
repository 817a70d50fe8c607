using System.Collections.Generic;
using System.Diagnostics.Metrics;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The metrics of the queries that are observed at a node.</summary>
internal static class QueryMetrics
{
    public static void Add(Meter meter, Func<IEnumerable<(string MachineName, string Query, QueryCounters Counters)>> getQueries)
    {
        meter.CreateObservableUpDownCounter(
            "rxraft.query.observer.count", () => Measure(counters => counters.Observers), "{observer}",
            "Local and remote observers at this node, by rxraft.state_machine and rxraft.query.name");
        meter.CreateObservableCounter(
            "rxraft.query.evaluations", () => Measure(counters => counters.Evaluations), "{evaluation}",
            "Evaluations of a live query, except the background checks of ChangedBy, by rxraft.state_machine and rxraft.query.name");
        meter.CreateObservableCounter(
            "rxraft.query.time", () => Measure(counters => counters.Time.TotalSeconds), "s",
            "Time spent on updating live queries, by rxraft.state_machine and rxraft.query.name");

        IEnumerable<Measurement<T>> Measure<T>(Func<QueryCounters, T> getValue) where T : struct =>
            getQueries().Select(query => new Measurement<T>(
                getValue(query.Counters), RaftMetrics.StateMachineTag(query.MachineName),
                RaftMetrics.Tag("rxraft.query.name", query.Query is "" ? "(state)" : query.Query)));
    }
}
