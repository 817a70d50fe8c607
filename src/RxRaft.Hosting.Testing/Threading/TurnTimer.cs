using System.Diagnostics;

namespace RxRaft.Testing;

/// <summary>Measures one <see cref="Turn"/> in real time, to find code that blocks. Its limits do not apply in a debugger.</summary>
/// <remarks>The duration alone proves nothing: on a busy machine, compiling the start of a host has taken longer than the limit.</remarks>
/// <param name="limit">For the time in which the thread waits.</param>
internal sealed class TurnTimer(Turn turn, TimeSpan limit)
{
    /// <summary>A thread in an endless loop, or in a call of the system, seems to run. It gets so many times the limit.</summary>
    private const int RunningFactor = 15;

    private readonly long start = Stopwatch.GetTimestamp();
    private TimeSpan elapsed, waited;

    public Turn Turn => turn;

    /// <summary>Takes a sample of the thread's state, which counts for the time since the last call.</summary>
    public bool CheckExpired()
    {
        var before = elapsed;
        elapsed = Stopwatch.GetElapsedTime(start);
        if (turn.Thread.ThreadState.HasFlag(System.Threading.ThreadState.WaitSleepJoin)) waited += elapsed - before;
        return (waited > limit || elapsed > limit * RunningFactor) && !Debugger.IsAttached;
    }
}
