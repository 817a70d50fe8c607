using System.Collections.Generic;
using System.Threading;

namespace RxRaft;

/// <summary>Serializes the states for the resets of one connection, one at a time, so that they delay no other feed. Thread-safe.</summary>
/// <remarks>It waits while earlier states are unsent. Otherwise a thousand subscriptions could hold a thousand copies of a state.</remarks>
internal sealed class StateEncoder(ObserverScheduler workers)
{
    private const int MaxUnsentBytes = 16 << 20;

    private readonly Lock gate = new();
    private readonly Queue<Func<int>> jobs = new();
    private long unsentBytes;
    private bool isRunning;

    /// <param name="encode">Must not throw. Returns the number of bytes that it has created; call <see cref="Release"/> for them.</param>
    public void Add(Func<int> encode)
    {
        lock (gate) jobs.Enqueue(encode);
        StartNext();
    }

    public void Release(int bytes)
    {
        lock (gate) unsentBytes -= bytes;
        StartNext();
    }

    private void StartNext()
    {
        Func<int>? encode;
        lock (gate)
        {
            if (isRunning || unsentBytes >= MaxUnsentBytes || !jobs.TryDequeue(out encode)) return;

            isRunning = true;
        }

        workers.Run(() => Run(encode));
    }

    private void Run(Func<int> encode)
    {
        var bytes = encode();
        lock (gate)
        {
            unsentBytes += bytes;
            isRunning = false;
        }

        StartNext();
    }
}
