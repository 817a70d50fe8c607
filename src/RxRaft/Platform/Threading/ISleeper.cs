using System.Threading;

namespace RxRaft;

/// <summary>The call of the operating system in which an <see cref="EventLoop"/> waits.</summary>
/// <remarks>All times are values of <see cref="EventLoop.Elapsed"/>.</remarks>
internal interface ISleeper : IDisposable
{
    /// <summary>Announces a sleep. Called within the lock of the loop.</summary>
    void Prepare(TimeSpan until) { }

    /// <summary>Blocks for at most this time, which may be zero.</summary>
    void Sleep(TimeSpan duration);

    /// <summary>Ends the announced sleep at this time, or earlier. Called within the lock of the loop, on any thread.</summary>
    void WakeAt(TimeSpan time);

    /// <summary>Returns the next work for what has happened during the sleep; null if there is no more.</summary>
    Action? TakeReadyWork() => null;
}

/// <summary>Sleeps until a signal comes.</summary>
internal sealed class SignalSleeper : ISleeper
{
    private readonly AutoResetEvent signal = new(false);

    public void Sleep(TimeSpan duration)
    {
        if (duration > TimeSpan.Zero) signal.WaitOne(duration);
    }

    public void WakeAt(TimeSpan time) => signal.Set();

    public void Dispose() => signal.Dispose();
}
