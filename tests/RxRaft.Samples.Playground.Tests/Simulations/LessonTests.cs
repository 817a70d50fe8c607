using System.Text.RegularExpressions;
using System.Threading.Tasks;
using static RxRaft.Samples.Playground.Tests.SimulationExtensions;

namespace RxRaft.Samples.Playground.Tests;

public sealed class LessonTests
{
    public static TheoryData<string> Ids => [.. Lesson.All.Select(lesson => lesson.Id)];

    [Fact]
    public void Every_golden_transcript_is_a_lesson() => Assert.Equal(
        typeof(Lesson).Assembly.GetManifestResourceNames().Order(), Lesson.All.Select(lesson => $"{lesson.Id}.txt").Order());

    [Theory]
    [MemberData(nameof(Ids))]
    public async Task Lesson_has_the_events_of_its_transcript_at_the_same_times(string id)
    {
        var expected = Regex.Matches(Find(id).ReadTranscript(), @"(?m)^ +(\d+\.\d+ ms  S\d  .*)$")
            .Select(match => match.Groups[1].Value.Replace("client: ", "Result of ", StringComparison.Ordinal)).ToList();

        var events = (await StartAsync(id)).Simulation.GetEvents(1).Where(item => !EventText.IsRoutine(item));

        var actual = events.SelectMany(item => EventText.Describe(item).Split('\n')
            .Select(line => FormattableString.Invariant($"{item.At.TotalMilliseconds:0.000} ms  {item.Node}  {line}")));
        Assert.NotEmpty(expected);
        Assert.Empty(expected.Where(line => !line.StartsWith("0.000", StringComparison.Ordinal)).Except(actual));
    }

    [Theory]
    [MemberData(nameof(Ids))]
    public async Task Steps_have_two_sentences_a_section_and_few_moments(string id)
    {
        var tour = await StartAsync(id);

        var previous = 0;
        foreach (var step in tour.Steps)
        {
            Assert.Matches(@"^[A-Z][^.]+\. [A-Z][^.]+\.$", step.Text);
            Assert.StartsWith("§", step.Section, StringComparison.Ordinal);
            Assert.InRange(step.LastIndex - previous, 1, 200);
            previous = step.LastIndex;
        }

        Assert.Equal(tour.Simulation.Count - 1, previous);
    }

    [Theory]
    [MemberData(nameof(Ids))]
    public async Task Branch_of_a_lesson_accepts_commands_and_has_a_link(string id)
    {
        var tour = await StartAsync(id);
        var index = tour.Steps[^2].LastIndex;

        var branch = await tour.Simulation.BranchAsync(index, tour.Simulation[index].Event.At, IgnoreProgress);

        Assert.Equal(tour.Simulation.Describe()[..(index + 1)], branch.Describe());
        branch.Run("isolate S2", 300);
        Assert.Equal(branch.Describe(), (await Simulation.FromLinkAsync(branch.ToLink(), IgnoreProgress)).Describe());
    }

    /// <summary>The lesson says so, but no line of the transcript shows it.</summary>
    [Fact]
    public async Task Lease_of_the_isolated_leader_ends_before_the_first_election_timer()
    {
        var tour = await StartAsync("isolated-leader");

        TimeSpan GetRemainingLease(int step)
        {
            var moment = tour.Simulation[tour.Steps[step].LastIndex];
            var node = moment.FindNode("S2")!;
            Assert.IsType<Role.Leader>(node.State.Role);
            return node.State.LeaseEnd.IfNone(node.State.Now) - node.State.Now - (moment.Event.At - node.LastStep.At);
        }

        Assert.True(GetRemainingLease(1) > TimeSpan.Zero);
        Assert.True(GetRemainingLease(2) <= TimeSpan.Zero);
    }

    private static Lesson Find(string id) => Lesson.All.Single(lesson => lesson.Id == id);

    private static Task<Tour> StartAsync(string id) => Find(id).StartAsync(IgnoreProgress);
}
