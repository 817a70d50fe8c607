namespace RxRaft.Samples.Playground;

/// <summary>The moments of a simulation or a recording, in the order of time. Use it on one thread.</summary>
public interface ITimeline
{
    /// <summary>The number of moments, at least 1.</summary>
    int Count { get; }

    /// <summary>The time that the timeline covers, from zero. It may end after the last moment.</summary>
    TimeSpan Duration { get; }

    /// <summary>Gets a moment by its index, from 0.</summary>
    Moment this[int index] { get; }

    /// <summary>Returns the index of the last moment at or before a time, or 0 if there is none.</summary>
    int FindIndex(TimeSpan time);

    /// <summary>Returns the index of a moment at or shortly before another that needs no replay, for a slider that is moving.</summary>
    int FindQuickIndex(int index);

    /// <summary>Returns the events of all moments from an index on, one for each. They are computed while they are enumerated.</summary>
    IEnumerable<TimelineEvent> GetEvents(int firstIndex);
}
