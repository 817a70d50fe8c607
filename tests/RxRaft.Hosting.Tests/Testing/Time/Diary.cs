using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Hosting.Time;

/// <summary>A state with timers on both clocks, an outbox, and a list of what has happened.</summary>
internal sealed record Diary(
    ImmutableSortedSet<(TimeSpan Due, int Id)> Delays, ImmutableSortedSet<(DateTimeOffset Due, int Id)> Dates, Outbox<int> Mails,
    ImmutableList<string> Lines)
{
    /// <summary>From this date on, the application's own alarm is raised.</summary>
    public DateTimeOffset? AlarmDate { get; init; }

    public Diary Add(string line) => this with { Lines = Lines.Add(line) };
}

internal sealed class DiaryMachine : RaftStateMachine<Diary>
{
    public static readonly RaftQuery<Diary, int> LineCount = new("lines", diary => diary.Lines.Count);

    public override Diary InitialState => new([], [], new("mails"), []);

    public override RaftTimer<Diary>? GetNextTimer(Diary diary) => Earliest(
        diary.Delays.IsEmpty ? null : At(diary.Delays.Min.Due, new EndDelay(diary.Delays.Min.Id)),
        diary.Dates.IsEmpty ? null : At(diary.Dates.Min.Due, new ReachDate(diary.Dates.Min.Id)));
}

/// <summary>Returns how often the diary has that line.</summary>
[RaftCommand("write")]
internal sealed record Write(string Line) : ICommand<Diary, int>
{
    public (Diary, int) Apply(Diary diary, ApplyContext context) => (diary.Add(Line), diary.Lines.Count(line => line == Line) + 1);
}

[RaftCommand("read-clocks")]
internal sealed record ReadClocks : ICommand<Diary, (TimeSpan ElapsedTime, DateTimeOffset WallClock)>
{
    public (Diary, (TimeSpan, DateTimeOffset)) Apply(Diary diary, ApplyContext context) =>
        (diary, (context.ElapsedTime, context.WallClock));
}

[RaftCommand("start-delay")]
internal sealed record StartDelay(int Id, TimeSpan Length) : ICommand<Diary, bool>
{
    public (Diary, bool) Apply(Diary diary, ApplyContext context) =>
        (diary with { Delays = diary.Delays.Add((context.ElapsedTime + Length, Id)) }, true);
}

[RaftCommand("end-delay")]
internal sealed record EndDelay(int Id) : ICommand<Diary, bool>
{
    public (Diary, bool) Apply(Diary diary, ApplyContext context) => diary.Delays.Min is var next && next.Id == Id
        ? (diary.Add($"delay {Id}") with { Delays = diary.Delays.Remove(next) }, true)
        : (diary, false);
}

[RaftCommand("set-date")]
internal sealed record SetDate(int Id, TimeSpan Distance) : ICommand<Diary, bool>
{
    public (Diary, bool) Apply(Diary diary, ApplyContext context) =>
        (diary with { Dates = diary.Dates.Add((context.WallClock + Distance, Id)) }, true);
}

[RaftCommand("reach-date")]
internal sealed record ReachDate(int Id) : ICommand<Diary, bool>
{
    public (Diary, bool) Apply(Diary diary, ApplyContext context) => diary.Dates.Min is var next && next.Id == Id
        ? (diary.Add($"date {Id}") with { Dates = diary.Dates.Remove(next) }, true)
        : (diary, false);
}

[RaftCommand("set-alarm")]
internal sealed record SetAlarm(TimeSpan Distance) : ICommand<Diary, bool>
{
    public (Diary, bool) Apply(Diary diary, ApplyContext context) => (diary with { AlarmDate = context.WallClock + Distance }, true);
}

[RaftCommand("add-mail")]
internal sealed record AddMail(int Id) : ICommand<Diary, bool>
{
    public (Diary, bool) Apply(Diary diary, ApplyContext context) => (diary with { Mails = diary.Mails.Add(Id, context) }, true);
}

[RaftCommand("remove-mail")]
internal sealed record RemoveMail(string Key) : ICommand<Diary, bool>
{
    public (Diary, bool) Apply(Diary diary, ApplyContext context) => (diary with { Mails = diary.Mails.Remove(Key) }, true);
}
