using System.Collections.Generic;
using System.Threading.Tasks;
using static RxRaft.Samples.Playground.Tests.RecordingSupport;
using KeyValueSwarm = RxRaft.Testing.WorkloadSwarm<
    LanguageExt.Map<LanguageExt.ClassInstances.OrdStringOrdinal, string, string>>;

namespace RxRaft.Samples.Playground.Tests;

/// <summary>The runs of the swarm as a timeline.</summary>
public sealed class SwarmRecordingTests
{
    [Fact]
    public async Task Failure_of_an_unknown_state_machine_opens_at_its_moment()
    {
        var recording = await OpenAsync(WriteFiles(directory => [SampleRecordings.WriteSwarmFailure(directory)]));

        recording.PrepareAll();
        var moment = recording.Timeline[recording.StartIndex];
        Assert.Equal($"Swarm, seed {SampleRecordings.FailingSeed}", recording.Title);
        Assert.StartsWith(
            $"Failed. Determinism: Determinism violated at {moment.Event.At.TotalMilliseconds:0.000}", moment.Event.Text,
            StringComparison.Ordinal);
        Assert.StartsWith("This run has failed. ", Assert.Single(recording.Warnings), StringComparison.Ordinal);
        Assert.True(moment.Nodes.Count >= 3);
        Assert.Contains(moment.Nodes, node => node.State.CommitIndex.Value > 5);
    }

    [Fact]
    public async Task Failure_of_a_variant_of_the_algorithm_shows_the_states_of_the_variant()
    {
        var recording = await OpenAsync(WriteFiles(directory =>
        [
            (string)new KeyValueSwarm(Workloads.KeyValue) { AlgorithmFactory = () => ForgetTerm, FailureDirectory = directory }
                .Run(1).FailureFile,
        ]));

        var moment = recording.Timeline[recording.StartIndex];
        recording.PrepareAll();
        Assert.Contains(moment.Nodes, node => node.State is { CurrentTerm.Value: 0, CommitIndex.Value: > 20 });
        Assert.Contains($"violated at {moment.Event.At.TotalMilliseconds:0.000}", moment.Event.Text, StringComparison.Ordinal);
        Assert.InRange(recording.StartIndex, 1, recording.Timeline.Count - 2);
        Assert.Equal(2, recording.Warnings.Count);
        Assert.StartsWith("This run used a variant", recording.Warnings[1], StringComparison.Ordinal);

        static Transition ForgetTerm(NodeState state, Input input) => Raft.Step(state, input) is var step && state.CommitIndex.Value > 20
            ? step with { State = step.State with { CurrentTerm = default } }
            : step;
    }

    [Fact]
    public async Task Timeline_has_the_steps_and_faults_of_the_run()
    {
        var seen = new List<Moment>();

        // Which seed has a pause or a cut link changes with the protocol, so further ones run until all were seen.
        for (var seed = 1UL; seed <= 20 && (seed <= 4 || CountStatuses() < 3 || !seen.Exists(HasCutLinks)); seed++)
        {
            var (journal, expected) = (new ClusterJournal(), new List<(SimulationEvent.Stepped Step, int Running, int CutLinks)>());
            var afterPauses = new List<int>();
            var swarm = new KeyValueSwarm(Workloads.KeyValue) { AlgorithmFactory = () => journal.WrapAlgorithm(Raft.Step) };
            swarm.Run(seed, cluster =>
            {
                journal.Attach(cluster);
                cluster.Events.Subscribe(item =>
                {
                    if (item is SimulationEvent.Paused) afterPauses.Add(expected.Count);
                    if (item is SimulationEvent.Stepped step) expected.Add((step, cluster.RunningNodes.Count, CountCutLinks(cluster)));
                });
            });
            var file = new RecordingFile("f", journal.ToBytes("A run"));
            var steps = (await OpenAsync(file)).Timeline.GetEvents(0).Where(item => item.Input is not null).ToArray();
            Assert.Equal(expected.Select(one => (one.Step.At, one.Step.Node)), steps.Select(step => (step.At, step.Node!.Value)));

            // Backwards in a new timeline, so that the states come from the saved ones.
            var recording = await OpenAsync(file);
            for (var number = steps.Length - 1; number >= 0; number--)
            {
                if ((steps.Length - 1 - number) % 101 != 0 && !afterPauses.Contains(number)) continue;

                var (moment, (step, running, cutLinks)) = (recording.Timeline[steps[number].Index], expected[number]);
                AssertSameState(step.Transition.State, moment.GetNode(step.Node).State);
                Assert.Equal(ProcessStatus.Running, moment.GetNode(step.Node).Status);
                Assert.Equal((running, cutLinks), (moment.Nodes.Count(node => node.Status != ProcessStatus.Down), moment.CutLinks.Count));
                seen.Add(moment);
            }

            Assert.True(recording.Warnings.Count == 0, $"seed {seed}: {string.Join(' ', recording.Warnings)}");
        }

        Assert.Contains(seen, HasCutLinks);
        Assert.Equal(3, CountStatuses());

        int CountStatuses() => seen.SelectMany(moment => moment.Nodes).DistinctBy(node => node.Status).Count();

        static bool HasCutLinks(Moment moment) => moment.CutLinks.Count > 0;

        static int CountCutLinks(SimulatedCluster cluster) =>
            cluster.Nodes.Sum(from => cluster.Nodes.Count(to => from != to && !cluster.Network.IsLinkUp(from, to)));
    }
}
