namespace RxRaft.Samples.Playground;

/// <summary>A position in a timeline that plays, steps and seeks. At the end of a simulation it continues the simulation.</summary>
/// <param name="timeline">The timeline.</param>
/// <param name="isFixed">Whether a simulation keeps its end, as in a lesson.</param>
public sealed class Player(ITimeline timeline, bool isFixed = false)
{
    /// <summary>A busy recording plays more slowly than asked, so that a frame never has much to replay.</summary>
    private const int MaxMomentsPerFrame = 30;

    /// <summary>Longer than every timer of a simulated node: after so long without an event, all nodes are down or paused.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(1);

    private int? stopIndex;

    /// <summary>The timeline.</summary>
    public ITimeline Timeline => timeline;

    /// <summary>The current moment.</summary>
    public Moment Moment { get; private set; } = timeline[0];

    /// <summary>The index of the current moment.</summary>
    public int Index => Moment.Event.Index;

    /// <summary>The current time: that of the moment, or a later one before the next moment.</summary>
    public TimeSpan Time { get; private set; } = timeline[0].Event.At;

    /// <summary>Whether <see cref="Advance"/> moves the position.</summary>
    public bool IsPlaying { get; private set; }

    /// <summary>Whether the timeline has nothing after the position.</summary>
    public bool IsAtEnd => Index == timeline.Count - 1 && Time >= timeline.Duration;

    private Simulation? RunningSimulation => !isFixed && timeline is Simulation { EndReason: null } simulation ? simulation : null;

    /// <summary>Starts playing, up to a moment (inclusive) or without end.</summary>
    public void Play(int? lastIndex = null) => (IsPlaying, stopIndex) = (true, lastIndex);

    /// <summary>Stops playing.</summary>
    public void Pause() => IsPlaying = false;

    /// <summary>Lets time of the timeline pass, if it is playing.</summary>
    public void Advance(TimeSpan duration)
    {
        if (!IsPlaying) return;

        var time = Time + duration;
        if (time > timeline.Duration) RunningSimulation?.RunUntil(time);
        var due = timeline.FindIndex(time);
        var index = Math.Min(due, Math.Min(Index + MaxMomentsPerFrame, stopIndex ?? int.MaxValue));
        if (index > Index) Seek(index);
        if (Index >= stopIndex) Pause();
        else if (index == due) Time = time < timeline.Duration ? time : timeline.Duration;
        if (IsAtEnd && RunningSimulation is null) Pause();
    }

    /// <summary>Goes to a moment, or to the nearest that exists.</summary>
    public void Seek(int index)
    {
        Moment = timeline[Math.Clamp(index, 0, timeline.Count - 1)];
        Time = Moment.Event.At;
    }

    /// <summary>Goes to the end of the timeline.</summary>
    public void SeekEnd()
    {
        Seek(timeline.Count - 1);
        Time = timeline.Duration;
    }

    /// <summary>Pauses, and goes to the previous moment.</summary>
    public void StepBack()
    {
        Pause();
        Seek(Index - 1);
    }

    /// <summary>Pauses, and goes to the next moment if there is one.</summary>
    public void StepForward()
    {
        Pause();
        if (Index == timeline.Count - 1) RunningSimulation?.RunToNextMoment(MaxSilence);
        if (Index == timeline.Count - 1) SeekEnd();
        else Seek(Index + 1);
    }
}
