using System.Collections.Generic;
using System.Threading.Tasks;
using static RxRaft.Samples.Playground.Tests.RecordingSupport;

namespace RxRaft.Samples.Playground.Tests;

/// <summary>The journals of nodes as a timeline.</summary>
public sealed class JournalRecordingTests
{
    private static readonly List<SimulationEvent> Events = [];
    private static readonly RecordingFile[] Files =
        WriteFiles(directory => SampleRecordings.WriteJournals(directory, 16_000, onEvent: Events.Add));

    private static readonly RecordingFile[] Rotated =
        WriteFiles(directory => SampleRecordings.WriteJournals(directory, 5_000, maxBytes: 128 << 10));

    private static SimulationEvent.Stepped[] Steps => [.. Events.OfType<SimulationEvent.Stepped>()];

    [Fact]
    public async Task Journals_of_several_nodes_are_merged_at_their_real_times()
    {
        var recording = await OpenAsync(Files.Reverse());

        var steps = recording.Timeline.GetEvents(0).Where(item => item.Input is not null).ToArray();
        Assert.Equal(Steps.Select(step => (step.At, step.Node)).Order(), steps.Select(step => (step.At, step.Node!.Value)));
        Assert.Equal("Journals of S1, S2, S3", recording.Title);
        Assert.Equal(3, recording.Timeline[recording.StartIndex].Nodes.Count);
        Assert.Equal(steps[^1].At, recording.Timeline.Duration);
        Assert.Equal(steps[5_000].At, recording.Timeline[recording.Timeline.FindIndex(steps[5_000].At + new TimeSpan(1))].Event.At);
        recording.PrepareAll();
        Assert.Empty(recording.Warnings);
    }

    [Fact]
    public async Task Jump_without_preparation_gives_the_state_that_the_node_had()
    {
        var timeline = (await OpenAsync(Files)).Timeline;

        foreach (var step in Steps.GroupBy(step => step.At).Reverse().Where((_, number) => number % 797 == 0).Select(same => same.Last()))
        {
            var node = timeline[timeline.FindIndex(step.At)].GetNode(step.Node);
            AssertSameState(step.Transition.State, node.State);
            AssertSameState(step.StateBefore, node.StateBefore!);
        }

        Assert.Contains(Steps, step => step.Transition.State.Log.Base.Index.Value > 0);
    }

    [Fact]
    public async Task Jump_replays_at_most_about_1000_steps_of_each_node_and_few_after_preparation()
    {
        var recording = await OpenAsync(Files);
        var timeline = (RecordingTimeline)recording.Timeline;
        var indexes = Enumerable.Range(0, timeline.Count / 50).Select(number => number * 50).ToArray();

        Assert.InRange(indexes.Max(timeline.CountStepsToReplay), 1_000, 3 * 1_400);
        Assert.All(indexes, index => Assert.InRange(timeline.FindQuickIndex(index), index - 5_000, index));
        var quickSteps = indexes.Select(timeline.FindQuickIndex).Sum(timeline.CountStepsToReplay);
        Assert.InRange(quickSteps, 0, indexes.Sum(timeline.CountStepsToReplay) / 4);
        Assert.True(recording.Prepare(TimeSpan.Zero));
        recording.PrepareAll();
        Assert.InRange(indexes.Max(timeline.CountStepsToReplay), 0, 3 * 32);
        Assert.Equal(indexes, indexes.Select(timeline.FindQuickIndex));
    }

    [Fact]
    public async Task Node_is_down_between_its_stop_and_its_restart()
    {
        var (timeline, crash) = ((await OpenAsync(Files)).Timeline, Events.OfType<SimulationEvent.Crashed>().Single());

        Assert.Equal([ProcessStatus.Running, ProcessStatus.Down, ProcessStatus.Running], [GetStatus(-100), GetStatus(400), GetStatus(600)]);
        Assert.Single(timeline.GetTexts(), "Restarted");

        ProcessStatus GetStatus(int milliseconds) =>
            timeline[timeline.FindIndex(crash.At + TimeSpan.FromMilliseconds(milliseconds))].GetNode(crash.Node).Status;
    }

    [Fact]
    public async Task Message_is_in_flight_from_its_sending_step_until_its_arrival()
    {
        var timeline = (await OpenAsync(Files)).Timeline;

        foreach (var arrival in timeline.GetEvents(2_000).Where(item => item.Input is Input.Receive).Take(200))
        {
            var message = ((Input.Receive)arrival.Input!).Message;
            var flight = timeline[arrival.Index - 1].Messages.First(one => one.To == arrival.Node && one.Message == message);
            Assert.Equal(arrival.At, flight.ArrivesAt);
            Assert.True(flight.SentAt < arrival.At);
            Assert.DoesNotContain(flight, timeline[arrival.Index].Messages);
        }
    }

    [Fact]
    public async Task Journal_of_one_node_shows_messages_from_and_to_the_others()
    {
        var recording = await OpenAsync(Files.Where(file => file.Name.StartsWith("S2/", StringComparison.Ordinal)));

        var messages = Enumerable.Range(500, 200).SelectMany(index => recording.Timeline[index].Messages).ToArray();
        Assert.Equal("Journal of S2", recording.Title);
        Assert.Contains(messages, message => message.From == new NodeId(2));
        Assert.Contains(messages, message => message.To == new NodeId(2));
    }

    [Fact]
    public async Task Journal_whose_first_files_were_deleted_begins_with_the_oldest_one()
    {
        var recording = await OpenAsync(Rotated);

        recording.PrepareAll();
        Assert.Empty(recording.Warnings);
        Assert.StartsWith("The journal begins after step ", recording.Timeline[0].Event.Text, StringComparison.Ordinal);
        Assert.Equal(TimeSpan.Zero, recording.Timeline[0].Event.At);
        Assert.Contains("The next file of the journal begins", recording.Timeline.GetTexts());
    }

    [Fact]
    public async Task Missing_file_gives_a_warning()
    {
        var recording = await OpenAsync(Rotated.Except([Rotated[^2]]));

        Assert.Matches(@"^S3 before step \d+: Steps are missing", Assert.Single(recording.Warnings));
    }

    [Fact]
    public async Task Long_journal_without_saved_states_is_replayed_while_it_opens()
    {
        var file = Files.MaxBy(file => file.Content.Length)!;
        var timeline = (RecordingTimeline)(await OpenAsync(file.WithBodies(file.GetBodies().Select(RemoveSavedState)))).Timeline;

        Assert.True(timeline.Count > 5_001);
        Assert.InRange(timeline.CountStepsToReplay(timeline.Count - 1), 0, 32);

        // Field 13 of a step gets a tag that means nothing. Two lengths and a tag lie between its tag and the JSON of the state.
        static byte[] RemoveSavedState(byte[] body)
        {
            if (body[0] == 2 && body.AsSpan().IndexOf("{\"Self\""u8) is var json and > 0) body[json - 6] = 15 << 3 | 2;
            return body;
        }
    }

    [Fact]
    public async Task Replay_that_differs_from_a_digest_gives_a_warning()
    {
        var bodies = Files[0].GetBodies();
        bodies[^1][^1] ^= 1;
        var recording = await OpenAsync(Files[0].WithBodies(bodies));

        Assert.Empty(recording.Warnings);
        recording.PrepareAll();
        Assert.Matches(@"^The replay of S1 differs from S1/journal-0+1 at step \d+: the digest", Assert.Single(recording.Warnings));
    }

    [Fact]
    public async Task Replay_that_differs_from_a_checksum_gives_a_warning_and_returns_to_the_recording()
    {
        var file = Files.MaxBy(file => file.Content.Length)!;
        var recording = await OpenAsync(file.WithBodies(file.GetBodies().Where((_, number) => number is < 100 or > 200)));
        var intact = (await OpenAsync(file)).Timeline;

        recording.PrepareAll();
        Assert.Matches(@"^The replay of S\d differs from .* at step \d\d\d?: ", Assert.Single(recording.Warnings));
        AssertSameState(intact[intact.Count - 1].Nodes[0].State, recording.Timeline[recording.Timeline.Count - 1].Nodes[0].State);
    }
}
