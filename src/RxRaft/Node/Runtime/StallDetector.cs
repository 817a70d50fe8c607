using System.Threading;

namespace RxRaft;

/// <summary>Finds a thread that has work, but makes no progress between two checks. Thread-safe.</summary>
internal sealed class StallDetector
{
    private volatile State state = State.Progressing;

    private enum State { Progressing, Suspected, Stalled }

    /// <summary>Whether a check has found a stall, and the thread has made no progress since.</summary>
    public bool IsStalled => state is State.Stalled;

    /// <summary>Records that the thread has finished a piece of work.</summary>
    public void OnProgress() => state = State.Progressing;

    /// <returns>Whether work waits for a stalled thread.</returns>
    public bool Check(bool hasWork)
    {
        var before = state;
        var after = before switch
        {
            State.Progressing when hasWork => State.Suspected,
            State.Suspected => hasWork ? State.Stalled : State.Progressing,
            _ => before,
        };
        Interlocked.CompareExchange(ref state, after, before);      // fails if the thread has made progress meanwhile
        return hasWork && IsStalled;
    }
}
