using Spectre.Console.Rendering;
using static System.FormattableString;

namespace RxRaft.Samples;

/// <summary>The live view of a simulated cluster.</summary>
/// <param name="SelectedNode">The node that the keys apply to.</param>
/// <param name="Speed">Simulated time relative to real time.</param>
internal sealed record SimulationView(ClusterStatus Status, NodeId SelectedNode, double Speed)
{
    private static readonly Seq<string> Explanations = Seq(
        TableFormat.Notation,
        "  count: replicated state   timer: until an election, or until the lease ends");

    /// <inheritdoc cref="ScreenLayout.Draw"/>
    public IRenderable Draw(int width, int height) => new ScreenLayout(
        Title, tableWidth => SimulationTable.Create(Status.Nodes, SelectedNode, tableWidth), Explanations, Status.Events,
        DescribeProperties(Status), Status.Violation.IsSome ? "bold red" : "green", SimulationControls.KeyHints)
        .Draw(width, height);

    /// <summary>Describes the number of sent messages, and whether the safety properties of Raft hold.</summary>
    public static string DescribeProperties(ClusterStatus status) => status.Violation.IfNone(() =>
        Invariant($"{status.Traffic.MessageCount} messages sent. All safety properties of Raft hold."));

    private string Title => Invariant($"RxRaft: five simulated nodes. {Status.At.TotalSeconds:0.000} s, {DescribeSpeed()}");

    private string DescribeSpeed() => Speed switch
    {
        _ when Status.IsPaused => "PAUSED",
        < 1 => Invariant($"{1 / Speed:0.##} times slower than real time"),
        > 1 => Invariant($"{Speed:0.##} times faster than real time"),
        _ => "in real time",
    };
}
