using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>What has happened in a simulation, and which rules it has broken.</summary>
internal sealed class RunTrace(Func<TimeSpan> getNow, Action<string>? log)
{
    /// <summary>A long series of details is cut to this many: half from its start, and half from its end.</summary>
    private const int MaxDetailsInRow = 6;

    private readonly List<Line> lines = [];

    public List<SwarmFailure> Failures { get; } = [];

    public List<AlarmKind> Alarms { get; } = [];

    public static string Format(TimeSpan time) => TextFormat.Invariant($"{time.TotalSeconds:0.0} s");

    public static string Format(Exception error) => $"{error.GetType().Name}: {error.Message.ReplaceLineEndings(" ")}";

    /// <summary>Adds something that the swarm has done.</summary>
    public void Add(string text) => Add(text, isDetail: false);

    /// <summary>Adds a reaction of the cluster or the application.</summary>
    public void AddDetail(string text) => Add(text, isDetail: true);

    public void Fail(RuleKind kind, string rule, string detail)
    {
        if (Find(rule) is not null) return;

        Failures.Add(new() { Kind = kind, Rule = rule, At = getNow(), Detail = detail });
        Add(detail == "" ? $"\"{rule}\" is broken" : $"\"{rule}\" is broken: {detail}");
    }

    public SwarmFailure? Find(string? rule) => Failures.Find(failure => failure.Rule == rule);

    /// <summary>Returns the lines up to the failure of a rule.</summary>
    public string Describe(string rule)
    {
        var end = Find(rule)!.At;
        List<string> told = [];
        List<Line> details = [];
        foreach (var line in lines.TakeWhile(line => line.At <= end))
        {
            if (line.IsDetail)
            {
                details.Add(line);
                continue;
            }
            told.AddRange([.. Shorten(JoinRepetitions(details)), $"{line}"]);
            details.Clear();
        }
        return string.Join('\n', told);
    }

    private static List<string> JoinRepetitions(List<Line> details) =>
        [.. details.GroupBy(line => line.Text).Select(same => same.First() + (same.Count() > 1 ? $" ({same.Count()} times)" : ""))];

    private static List<string> Shorten(List<string> details) => details.Count <= MaxDetailsInRow + 1
        ? details
        : [.. details[..(MaxDetailsInRow / 2)], $"{"...",9}  {details.Count - MaxDetailsInRow} more", .. details[^(MaxDetailsInRow / 2)..]];

    private void Add(string text, bool isDetail)
    {
        lines.Add(new(getNow(), text, isDetail));
        log?.Invoke($"{Transcript.FormatTime(getNow()),14}  ==  {text}");
    }

    private sealed record Line(TimeSpan At, string Text, bool IsDetail)
    {
        public override string ToString() => $"{Format(At),9}  {Text}";
    }
}
