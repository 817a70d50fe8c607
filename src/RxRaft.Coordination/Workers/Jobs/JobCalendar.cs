namespace RxRaft.Coordination;

/// <summary>What the owner of a job needs in order to make its <see cref="JobCalendar"/>. The members are those of the job.</summary>
/// <param name="SkipUntil">The occurrences up to this time, inclusive, will be skipped.</param>
internal sealed record JobPosition(
    long Version, JobDefinition Definition, DateTimeOffset Clock, DateTimeOffset Cursor, DateTimeOffset Next, DateTimeOffset SkipUntil,
    bool IsDue, TimeSpan NextOffset);

/// <summary>The occurrences since the cursor of a job. The cluster cannot compute them, because it must not use time zones.</summary>
/// <param name="Version">That of the position. The calendar is void for any other.</param>
/// <param name="Skipped">Those up to <see cref="JobPosition.SkipUntil"/>; null if there are none.</param>
/// <param name="Missed">The later ones, except for the latest; null if there are none.</param>
/// <param name="Latest">The latest one that is not skipped, up to the clock of the position; null if there is none.</param>
/// <param name="Next">The first one after that clock and after the cursor.</param>
internal sealed record JobCalendar(long Version, Occurrences? Skipped, Occurrences? Missed, DateTimeOffset? Latest, DateTimeOffset Next)
{
    /// <inheritdoc cref="JobState.NextOffset"/>
    public TimeSpan NextOffset { get; init; }

    /// <param name="getPast">Returns the next occurrence under the schedule that the cluster has. The past stays as it was.</param>
    /// <param name="getFuture">Does that under the schedule of this process.</param>
    public static JobCalendar Create(
        JobPosition position, Func<DateTimeOffset, DateTimeOffset> getPast, Func<DateTimeOffset, DateTimeOffset> getFuture)
    {
        var skippedUntil = Dates.Max(position.Cursor, Dates.Min(position.SkipUntil, position.Clock));
        var latest = Occurrences.FindLatest(getPast, skippedUntil, position.Clock);
        var missed = latest is { } last ? Occurrences.Find(getPast, skippedUntil, last.AddTicks(-1)) : null;
        var next = getFuture(Dates.Max(position.Cursor, position.Clock));
        return new(position.Version, Occurrences.Find(getPast, position.Cursor, skippedUntil), missed, latest, next);
    }

    /// <summary>Returns whether its times follow each other, between the cursor and the clock. A client may send anything.</summary>
    public bool Fits(JobPosition position)
    {
        var last = position.Cursor;
        foreach (var span in new[] { Skipped, Missed, Latest is { } latest ? Occurrences.Single(latest) : null })
        {
            if (span is null) continue;
            if (span.First <= last || span.Last < span.First || span.Last > position.Clock || span.Count is < 1 or > Occurrences.MaxCount)
                return false;

            last = span.Last;
        }

        return Version == position.Version && Next > Dates.Max(position.Cursor, position.Clock);
    }
}

/// <summary>Occurrences that follow each other, from the first to the last, inclusive.</summary>
/// <param name="Count">At most <see cref="MaxCount"/>, even if there are more.</param>
internal sealed record Occurrences(DateTimeOffset First, DateTimeOffset Last, int Count)
{
    /// <summary>A job for each second may have missed millions.</summary>
    public const int MaxCount = 10_000;

    public static Occurrences Single(DateTimeOffset occurrence) => new(occurrence, occurrence, Count: 1);

    /// <summary>Returns those after one time and up to another, inclusive; null if there are none.</summary>
    public static Occurrences? Find(Func<DateTimeOffset, DateTimeOffset> getNext, DateTimeOffset after, DateTimeOffset until)
    {
        if (FindLatest(getNext, after, until) is not { } last) return null;

        var (first, count) = (getNext(after), 1);
        for (var one = first; one < last && count < MaxCount; one = getNext(one)) count++;
        return new(first, last, count);
    }

    /// <summary>Returns the last of those. It halves the time, so its cost does not grow with their number.</summary>
    public static DateTimeOffset? FindLatest(Func<DateTimeOffset, DateTimeOffset> getNext, DateTimeOffset after, DateTimeOffset until)
    {
        DateTimeOffset? latest = null;
        while (after < until && getNext(after) is var next && next <= until)
        {
            var middle = next + (until - next) / 2;
            var later = getNext(middle);
            (after, until) = later <= until ? (later, until) : (next, middle);
            latest = after;
        }

        return latest;
    }
}

internal static class Dates
{
    public static DateTimeOffset Never => DateTimeOffset.MaxValue;

    public static DateTimeOffset Min(DateTimeOffset first, DateTimeOffset second) => first < second ? first : second;

    public static DateTimeOffset Max(DateTimeOffset first, DateTimeOffset second) => first > second ? first : second;

    /// <summary>Such as <c>2027-03-01 03:00:00Z</c>.</summary>
    public static string Format(DateTimeOffset date) => TextFormat.Invariant($"{date:u}");
}
