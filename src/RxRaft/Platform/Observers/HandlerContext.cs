using System.Threading;

namespace RxRaft;

/// <summary>Brings the code after an <c>await</c> of a handler back to the handlers' threads, because it may block, too.</summary>
internal sealed class HandlerContext(ObserverScheduler threads) : SynchronizationContext
{
    public override void Post(SendOrPostCallback d, object? state) => threads.Run(() =>
    {
        SetSynchronizationContext(this);        // the thread removes it after each action
        d(state);
    });

    public override SynchronizationContext CreateCopy() => this;
}
