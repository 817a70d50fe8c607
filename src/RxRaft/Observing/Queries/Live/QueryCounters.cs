using System.Threading;

namespace RxRaft;

/// <summary>The number and the cost of the observers of one query, for metrics. Thread-safe.</summary>
internal sealed class QueryCounters
{
    private long observers, evaluations, ticks;

    public long Observers => Volatile.Read(ref observers);

    public long Evaluations => Volatile.Read(ref evaluations);

    /// <summary>The time for finding keys, running the query, and comparing and serializing its results.</summary>
    public TimeSpan Time => new(Volatile.Read(ref ticks));

    public void AddObservers(int count) => Interlocked.Add(ref observers, count);

    public void AddWork(long evaluationCount, TimeSpan time)
    {
        Interlocked.Add(ref evaluations, evaluationCount);
        Interlocked.Add(ref ticks, time.Ticks);
    }
}
