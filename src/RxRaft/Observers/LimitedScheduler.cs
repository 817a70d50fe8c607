using System.Collections.Generic;
using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft;

/// <summary>Runs at most a number of actions at a time on the shared threads. The others wait in order. Thread-safe.</summary>
internal sealed class LimitedScheduler(ObserverScheduler threads, int limit) : ObserverScheduler
{
    private readonly Lock gate = new();
    private readonly Queue<Action> waiting = new();
    private int running;

    public override bool IsConcurrent => true;

    public override IScheduler Timer => threads.Timer;

    public override void Run(Action action)
    {
        lock (gate) waiting.Enqueue(action);
        StartNext();
    }

    public override void RunAfterPause(Action action) => threads.RunAfterPause(() => Run(action));

    private void StartNext()
    {
        Action? next;
        lock (gate)
        {
            if (running == limit || !waiting.TryDequeue(out next)) return;

            running++;
        }

        threads.Run(() =>
        {
            next();
            lock (gate) running--;
            StartNext();
        });
    }
}
