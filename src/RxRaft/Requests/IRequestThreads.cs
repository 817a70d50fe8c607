using System.Reactive.Concurrency;
using System.Threading;

namespace RxRaft;

/// <summary>The part of a node's threads that carries requests to the node, and answers back to the clients.</summary>
internal interface IRequestThreads : IContinuationRunner
{
    /// <summary>Runs the timers for request timeouts, the backoffs between attempts, and the end of the lease.</summary>
    IScheduler Timers { get; }

    /// <summary>Flushes the <see cref="RequestQueue"/>, now or soon. Called after one or more new requests.</summary>
    void OnRequestQueued();

    /// <summary>Runs code soon, but never within the caller's step or work item of the state machine, even in virtual time.</summary>
    void QueueContinuation(IThreadPoolWorkItem continuation);
}

/// <summary>Decides where a client continues: <see cref="ThreadPolicy"/> on real threads, or <see cref="VirtualThreads"/>.</summary>
internal interface IContinuationRunner
{
    /// <summary>Runs the code of a client that got its answer, or whose backoff has ended.</summary>
    void RunContinuation(IThreadPoolWorkItem continuation);
}
