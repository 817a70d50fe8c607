using System.Reactive.Concurrency;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>A scheduler that runs one action at a time, in order, and never within the call that schedules it. Thread-safe.</summary>
/// <remarks>Disposing it drops all work that has not begun.</remarks>
internal interface IEventLoop : IScheduler, IDisposable
{
    /// <summary>The clock that all loops of a process share. It counts the time in which the machine is suspended.</summary>
    MonotonicTime Time { get; }

    /// <summary>Completes when the last action has returned after the disposal.</summary>
    Task Completion { get; }
}
