using System.Collections.Generic;
using System.Globalization;
using System.Reactive.Linq;

namespace RxRaft.Testing;

/// <summary>Describes the events of a simulated cluster as lines of text: which node did what, and why.</summary>
/// <remarks>The same test with the same seed gives the same text, byte for byte.</remarks>
public static class Transcript
{
    /// <summary>
    /// Returns the lines of all further events. Subscribe before <see cref="SimulatedCluster.Start"/> to get all lines.
    /// </summary>
    /// <param name="cluster">The cluster to observe.</param>
    /// <param name="messages">
    /// Whether to include all sent and lost messages. By default there are only the reasons of the nodes, crashes, pauses,
    /// changes of links, and the logs of services.
    /// </param>
    public static IObservable<string> Describe(SimulatedCluster cluster, bool messages = false) =>
        cluster.Events.SelectMany(currentEvent => GetLines(currentEvent, messages));

    /// <summary>Returns the lines of one event. There may be none.</summary>
    /// <param name="currentEvent">The event.</param>
    /// <param name="messages">Whether to include sent and lost messages.</param>
    internal static IReadOnlyList<string> GetLines(SimulationEvent currentEvent, bool messages) =>
        DescribeEvent(currentEvent, messages).Map(line => $"{FormatTime(currentEvent.At),14}  {line}").ToValueList();

    /// <summary>Describes a message in one line, such as <c>AppendEntries T4 R12, after T3#7, 2 entries, commit index #7</c>.</summary>
    [Experimental("RXRAFT001")]
    public static string Describe(RaftMessage message) => $"{message.Name} {message.Term}" + message switch
    {
        RaftMessage.Discover m => m.ListedMembers.IsEmpty ? ", restarted" : $", listed {m.ListedMembers}",
        RaftMessage.DiscoverReply m => m.IsBlank ? ", blank" : $", cluster {m.Sender.Cluster}",
        RaftMessage.SenderRejected m => $", {m.Cause}",
        RaftMessage.PreVote m => $" {m.Round}, last log entry {m.LastLog}{(m.IsEarly ? ", early" : "")}",
        RaftMessage.PreVoteReply m => $" {m.Round}, {DescribeVote(m.VoteGranted)}",
        RaftMessage.RequestVote m =>
            $", last log entry {m.LastLog}{(m.TransferRound.IsSome ? ", for a leadership transfer" : m.IsEarly ? ", early" : "")}",
        RaftMessage.RequestVoteReply m => $", {DescribeVote(m.VoteGranted)}{DescribeLeases(m.Leases)}",
        RaftMessage.AppendEntries m =>
            $" {m.Round}, after {m.PrevLog}, {TextFormat.EntryCount((ulong)m.Entries.Count)}, commit index {m.LeaderCommit}",
        RaftMessage.AppendEntriesReply m => $" {m.Round}, {Describe(m.Result)}",
        RaftMessage.InstallSnapshot m =>
            $" {m.Round}, up to {m.Snapshot.LastIncluded}, {m.Data.Length} of {m.Snapshot.Size} bytes at offset {m.Offset}",
        RaftMessage.InstallSnapshotReply m =>
            $" {m.Round}, up to {m.LastIncluded}, {(m.Installed ? "installed" : $"{m.ReceivedBytes} bytes received")}",
        RaftMessage.TimeoutNow m => $" {m.Round}{DescribeLeases(m.Leases)}",
        RaftMessage.ReportDigest m => $" {m.Digest}",
        RaftMessage.CompareResults m => $" up to {m.Results[^1].Index}",
        RaftMessage.ShareResults m => $" up to {m.Results[^1].Index}",
        RaftMessage.CompareResultsReply m => $" up to {m.Results[^1].Index}",
        RaftMessage.ReadClock or RaftMessage.ReadClockReply => "",
        RaftMessage.ReadIndex m => $" {m.Round}",
        RaftMessage.ReadIndexReply m => $" {m.Round}, {m.Index.Match(index => $"commit index {index}", "not available")}",
        RaftMessage.Forward m => $", {string.Join(' ', m.Proposals.Map(proposal => proposal.Request))}",
        RaftMessage.ForwardReply m => $", {m.Request}: {m.Outcome}",
    };

    /// <summary>Formats a time with three decimal places, such as <c>1234.567 ms</c>.</summary>
    internal static string FormatTime(TimeSpan at) =>
        at.TotalMilliseconds.ToString("0.000", CultureInfo.InvariantCulture) + " ms";

    private static Seq<string> DescribeEvent(SimulationEvent currentEvent, bool messages) => currentEvent switch
    {
        SimulationEvent.Started e => e.Transition.Reasons.Map(reason => $"{e.Node}  {reason}"),
        SimulationEvent.Stepped e => e.Transition.Reasons.Map(reason => $"{e.Node}  {reason}"),
        SimulationEvent.Crashed e => Seq1($"{e.Node}  crashed"),
        SimulationEvent.Stopped e => Seq1($"{e.Node}  stopped"),
        SimulationEvent.Logged e => Seq1($"{e.Process}  {e.Level} {e.Category}: {e.Message}{DescribeException(e.Exception)}"),
        SimulationEvent.Paused e => Seq1($"{e.Node}  paused for {FormatTime(e.Duration)}"),
        SimulationEvent.Halted e => Seq1($"{e.Node}  halted: {e.Cause.Message}"),
        SimulationEvent.ClientChanged e => Seq1($"{e.Client}  {e.Description}"),
        SimulationEvent.LinksChanged e => Seq1($"--  {e.Description}"),
        SimulationEvent.Sent { Message.IsAboutClocks: true } or SimulationEvent.Lost { Message.IsAboutClocks: true } => [],
        SimulationEvent.Sent e when messages => Seq1($"{e.From} -> {e.To}  {Describe(e.Message)}"),
        SimulationEvent.Lost e when messages => Seq1($"{e.From} -x {e.To}  {Describe(e.Message)} lost: {Describe(e.Cause)}"),
        SimulationEvent.Sent or SimulationEvent.Lost or SimulationEvent.Delivered => [],
    };

    private static string DescribeLeases(LeaseReport leases) => leases == default
        ? ""
        : $", old leases {TextFormat.Milliseconds(leases.All)}, with reads {TextFormat.Milliseconds(leases.WithReads)}";

    private static string DescribeException(Exception? failure) => failure is null ? "" : $" ({failure.GetType().Name}: {failure.Message})";

    private static string DescribeVote(bool isGranted) => isGranted ? "granted" : "rejected";

    private static string Describe(AppendResult result) => result switch
    {
        AppendResult.Success success => $"matches up to {success.MatchIndex}",
        AppendResult.Overloaded overloaded => $"matches up to {overloaded.MatchIndex}, overloaded",
        AppendResult.NeverJoined => "never joined a cluster",
        AppendResult.Conflict conflict => $"conflict, may match up to {conflict.Hint}",
        AppendResult.StaleTerm => "stale term",
        AppendResult.Received => "received",
    };

    private static string Describe(LossCause cause) => cause switch
    {
        LossCause.RandomLoss => "random loss",
        LossCause.LinkBlocked => "link blocked",
        LossCause.NodeDown => "node not running",
    };
}
