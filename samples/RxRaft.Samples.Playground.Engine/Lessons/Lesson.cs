using System.IO;
using System.Threading.Tasks;

namespace RxRaft.Samples.Playground;

/// <summary>A golden transcript of RxRaft's tests as a guided tour. The transcript's file is the only source of the scenario.</summary>
public sealed class Lesson
{
    private readonly StepOutline[] outline;

    internal Lesson(string id, string title, string section, string summary, params StepOutline[] outline) =>
        (Id, Title, Section, Summary, this.outline) = (id, title, section, summary, outline);

    /// <summary>All lessons, in the order in which to take them.</summary>
    public static IReadOnlyList<Lesson> All { get; } =
    [
        ElectionLessons.FirstElection, ElectionLessons.SplitVote, ElectionLessons.IsolatedLeader, LogLessons.Figure7, LogLessons.Figure8,
        ElectionLessons.LeadershipTransfer, MembershipLessons.JointConsensus, MembershipLessons.Snapshot, LogLessons.Reads,
    ];

    /// <summary>The name of the golden file, without its extension. It is safe in a URL.</summary>
    public string Id { get; }

    /// <summary>The heading.</summary>
    public string Title { get; }

    /// <summary>The sections of Ongaro's dissertation, such as "§3.4".</summary>
    public string Section { get; }

    /// <summary>One sentence for the list of lessons.</summary>
    public string Summary { get; }

    /// <summary>Runs the whole scenario, and finds the moments at which its steps end.</summary>
    /// <param name="reportProgress">Gets a fraction from 0 to 1. It can yield to the page, and throw to cancel.</param>
    public async Task<Tour> StartAsync(Func<double, Task> reportProgress)
    {
        var (simulation, blocks, blockEnds) = (new Simulation(this, seed: 0), ReadBlocks(), new List<int>());
        blocks[0] = blocks[0][CountSetupCommands(blocks[0])..];
        foreach (var block in blocks)
        {
            await reportProgress((double)blockEnds.Count / blocks.Length);
            foreach (var command in block)
                if (command.StartsWith("run ", StringComparison.Ordinal)) simulation.Interpret(command);
                else simulation.Execute(command);
            blockEnds.Add(simulation.Count - 1);
        }

        var steps = new List<TourStep>();
        foreach (var step in outline)
        {
            var first = steps.Count == 0 ? 1 : steps[^1].LastIndex + 1;
            var last = steps.Count == outline.Length - 1 ? simulation.Count - 1
                : step.EndsWith is null ? blockEnds.First(end => end >= first)
                : simulation.GetEvents(first).FirstOrDefault(step.IsEnd)?.Index
                    ?? throw new InvalidOperationException($"{Id}.txt no longer has the event '{step.EndsWith}': update the lesson");
            steps.Add(new(last, step.Node, step.Section, step.Text));
        }

        return new Tour(simulation, steps);
    }

    /// <summary>Returns the commands that create the cluster and start its first nodes.</summary>
    internal string[] ReadSetup()
    {
        var commands = ReadBlocks()[0];
        return commands[..CountSetupCommands(commands)];
    }

    internal string ReadTranscript()
    {
        using var reader = new StreamReader(typeof(Lesson).Assembly.GetManifestResourceStream($"{Id}.txt")!);
        return reader.ReadToEnd().ReplaceLineEndings("\n");
    }

    private static int CountSetupCommands(string[] commands) =>
        Array.FindIndex(commands, command => command.StartsWith("start", StringComparison.Ordinal)) + 1;

    /// <summary>Returns the commands of each block, without those that only print.</summary>
    private string[][] ReadBlocks() => Array.ConvertAll(GoldenFile.Parse(Id, ReadTranscript()).Blocks.ToArray(), block =>
        block.Commands.ToArray().Select(command => command.Text).Where(text => text.Split(' ')[0] is not ("show" or "logs" or "roles"))
            .ToArray());
}

/// <summary>A lesson that has run.</summary>
/// <param name="Simulation">The whole scenario.</param>
/// <param name="Steps">Its parts, in order. The last one ends with the last moment.</param>
public sealed record Tour(Simulation Simulation, IReadOnlyList<TourStep> Steps);

/// <summary>A part of a lesson. It begins after the last moment of the step before it.</summary>
/// <param name="LastIndex">Its last moment.</param>
/// <param name="Node">The node to look at, if any.</param>
/// <param name="Section">The sections of Ongaro's dissertation.</param>
/// <param name="Text">Two sentences on what happens, and why.</param>
public sealed record TourStep(int LastIndex, NodeId? Node, string Section, string Text);

/// <summary>A step as it is written. Its end is an event, not a time, so it stays right when the timing of the scenario changes.</summary>
/// <param name="NodeNumber">The node to look at, such as 3 for S3; 0 for none.</param>
/// <param name="EndsWith">
/// Words of the event at that node with which the step ends; null for the end of the transcript's block. The last step ends with the file.
/// </param>
/// <param name="Section">The sections of Ongaro's dissertation.</param>
/// <param name="Text">Two sentences.</param>
internal sealed record StepOutline(ulong NodeNumber, string? EndsWith, string Section, string Text)
{
    public NodeId? Node => NodeNumber == 0 ? null : new NodeId(NodeNumber);

    public bool IsEnd(TimelineEvent item) =>
        item.Node == Node && !EventText.IsRoutine(item) && EventText.Describe(item).Contains(EndsWith!, StringComparison.Ordinal);
}
