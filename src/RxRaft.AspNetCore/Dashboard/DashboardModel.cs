using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text.RegularExpressions;
using RxRaft.Components;
using static System.FormattableString;

namespace RxRaft.AspNetCore;

/// <summary>The texts and numbers of the dashboard. All times are in UTC, and all numbers in the invariant culture.</summary>
internal sealed record DashboardModel(ClusterStatus Status, ClusterHistory History, DateTimeOffset Now)
{
    public const string Missing = "–";

    /// <summary>The entries that a member may lack without being reported, as in <c>rxraft status</c>.</summary>
    private const int MaxLag = 10_000;

    private const int MaxTimelines = 20;

    private static readonly Regex ExactTime = new(@"\b([0-9]+\.[0-9]+) ms\b");

    /// <summary><c>halted</c> or <c>stopped</c>; null while the node runs.</summary>
    public string? End { get; init; }

    /// <summary>The URL of the folder with the page's files, relative to the page.</summary>
    public string FilePrefix { get; init; } = "";

    /// <summary>The tables of the state machines; null if the caller may not see them.</summary>
    public IReadOnlyList<TableReport>? Tables { get; init; }

    /// <summary>Empty if the caller may not see the tables.</summary>
    public IReadOnlyList<JobStatus> Jobs { get; init; } = [];

    /// <summary>Those with a problem come first, so that none is hidden among many healthy ones.</summary>
    public IEnumerable<JobTimeline> Timelines => Jobs.OrderByDescending(job => (job.IsFailing || job.IsOverdue, job.PausedBy is not null))
        .Take(MaxTimelines).Select(job => new JobTimeline(job, Now));

    public string? MoreJobs => Jobs.Count > MaxTimelines ? Invariant($"rxraft jobs lists {Jobs.Count - MaxTimelines:N0} more.") : null;

    public string Self => $"S{Status.Node.Id}";

    /// <summary>For style sheets and browser tests.</summary>
    public string State => End
        ?? (Status.Leader is null ? "no-leader" : Problems.Count > 0 || IsToleranceReduced ? "degraded" : "healthy");

    public string Headline => End is not null ? $"{Self} has {End}"
        : Status.Leader is { } leader ? $"S{leader} leads in term {Status.Term}"
        : $"No leader in term {Status.Term}";

    public string Summary => End is not null ? "It serves no requests until it is restarted. See its log."
        : Status.Members.Count == 0 ? $"{Self} has not joined a cluster yet."
        : $"{Voters.Count(voter => voter.Node is { CanVote: true } node && !HasStopped(node))} of {Voters.Count()} voters can vote; "
            + $"a quorum needs {Voters.Count() / 2 + 1}.";

    /// <summary>Null without a leader.</summary>
    public string? Tolerance => End is null && Status.ToleranceDescription is { } text ? text + "." : null;

    public bool IsToleranceReduced => Status.FailureTolerance < Status.MaxFailureTolerance;

    public IReadOnlyList<(string Node, string Text)> Problems =>
    [
        .. Status.Members.Select(member => (member.Id, Text: FindProblem(member))).Prepend((Status.Node.Id, Text: Status.Node.Problem))
            .Where(problem => problem.Text is not null).Distinct().Select(problem => Introduce($"S{problem.Id}", problem.Text!)),
    ];

    public IReadOnlyList<NodeView> Nodes => Status.Members.Count == 0
        ? [new(Self, DisplayedRole.Unknown, Term: null) { Note = "this node" }]
        : [.. Status.Members.Select(member => new NodeView($"S{member.Id}", GetRole(member), GetTerm(member))
        {
            Note = member.Id == Status.Node.Id ? "this node" : null,
        })];

    public IReadOnlyList<EventView> Events =>
    [
        .. History.Events.Select((item, index) => new EventView(
            index, FormatTime(item.At), $"S{item.Node}",
            RoundTimes(item.Text) + (item.Count == 1 ? "" : Invariant($" ({item.Count:N0} times)")))
        {
            IsImportant = item.NamesWinner,
        }),
    ];

    public IReadOnlyList<Chart> Charts =>
    [
        Chart.OfLatency("proposals", "Proposals", History.Samples, sample => sample.Proposals),
        Chart.OfLatency("reads", "Linearizable reads", History.Samples, sample => sample.Reads),
        Chart.OfLatency("disk", "Disk writes", History.Samples, sample => sample.Writes),
        new("lag", "Lag in entries", IsLatency: false, History.Samples,
            [new("slowest follower", sample => sample.FollowerLag), new($"not applied at {Self}", sample => sample.Unapplied)]),
    ];

    private IEnumerable<MemberStatus> Voters => Status.Members.Where(member => member.IsVoter);

    public static string DescribeRole(MemberStatus member) => GetRole(member) switch
    {
        _ when member.IsSlow => "slow",
        DisplayedRole.PreCandidate => "pre-candidate",
        DisplayedRole.Learner when member.IsVoter => "not voting",
        var role => role.ToString().ToLowerInvariant(),
    };

    public static string FormatLevels(ClientStatus client) =>
        client.MaxFeatureLevel == 0
            ? Missing
            : Invariant($"{client.StateMachine} {client.MinFeatureLevel} to {client.MaxFeatureLevel}").Trim();

    public string FormatTime(DateTimeOffset time) => time.UtcDateTime.Date == Now.UtcDateTime.Date
        ? Invariant($"{time.UtcDateTime:HH:mm:ss}")
        : Invariant($"{time.UtcDateTime:MMM d HH:mm}");

    public static string FormatMinute(DateTimeOffset time) => Invariant($"{time.UtcDateTime:HH:mm}");

    public static string FormatCount(double? count) => count is null ? Missing : Invariant($"{count:N0}");

    public static string FormatSeconds(double? seconds) => seconds switch
    {
        null => Missing,
        0 => "0 ms",
        < 0.000995 => Invariant($"{seconds * 1000:0.00} ms"),       // each limit is where rounding would add a digit
        < 0.00995 => Invariant($"{seconds * 1000:0.0} ms"),
        < 0.9995 => Invariant($"{seconds * 1000:0} ms"),
        < 120 => Invariant($"{seconds:0.0} s"),
        < 7200 => Invariant($"{seconds / 60:0} min"),
        _ => Invariant($"{seconds / 3600:0} h"),
    };

    /// <summary>The texts of reasons are made for transcripts, so their times have microseconds.</summary>
    private static string RoundTimes(string text) =>
        ExactTime.Replace(text, time => FormatSeconds(double.Parse(time.Groups[1].Value, CultureInfo.InvariantCulture) / 1000));

    /// <summary>Splits a problem into the node's name and the rest. Most problems begin with that name anyway.</summary>
    private static (string, string) Introduce(string node, string problem) =>
        problem.StartsWith(node + " ", StringComparison.Ordinal) ? (node, problem[(node.Length + 1)..]) : (node + ":", problem);

    private static bool HasStopped(NodeReport node) => node.Problem == StatusCollector.DescribeStopped(new(node.Id));

    private string? FindProblem(MemberStatus member) =>
        member.IsSlow ? $"S{member.Id} runs, but is too slow to report its status"
        : member.Node is null ? $"S{member.Id} does not answer {Self}"
        : member.Node.Problem ?? (member.Lag > MaxLag ? Invariant($"S{member.Id} is {member.Lag:N0} entries behind") : null);

    /// <remarks>A status has only the leader's term. A follower is known to be in it when it has an entry of that term.</remarks>
    private ulong? GetTerm(MemberStatus member) => member.Node?.LastTerm == Status.Term ? Status.Term : null;

    private static DisplayedRole GetRole(MemberStatus member) => member.Node switch
    {
        null when member.IsSlow => DisplayedRole.Unknown,
        null => DisplayedRole.Unreachable,
        var node when HasStopped(node) => DisplayedRole.Down,
        { Role: "leader" } => DisplayedRole.Leader,
        { Role: "candidate" } => DisplayedRole.Candidate,
        { Role: "pre-candidate" } => DisplayedRole.PreCandidate,
        { CanVote: true } when member.IsVoter => DisplayedRole.Follower,
        _ => DisplayedRole.Learner,
    };
}
