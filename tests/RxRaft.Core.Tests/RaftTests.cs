using System.Collections.Generic;
using System.Linq;
using CsCheck;
using static RxRaft.Protocol.RaftMessage;

namespace RxRaft.Tests;

/// <summary>A node handles every input in every role, and its next step depends only on its state and the input.</summary>
public class RaftTests
{
    [Fact]
    public void Samples_contain_every_case()
    {
        Assert.Equal(GetNames(Samples.GetCases<RaftMessage>()), GetNames(Samples.Messages(term: 1)));
        Assert.Equal(GetNames(Samples.GetCases<Input>()), GetNames(Samples.Inputs(Given.Follower())));
        Assert.Equal(GetNames(Samples.GetCases<Role>()), GetNames(CreateNodes().Select(node => node.Role)));
        Assert.Equal(GetNames(Samples.GetCases<AppendResult>()), GetNames(Samples.AppendResults));
        Assert.Equal(GetNames(Samples.GetCases<Payload>()), GetNames(Samples.Payloads));
        Assert.Equal(GetNames(Samples.GetCases<RequestOutcome>()), GetNames(Samples.Outcomes));
        Assert.Equal(GetNames(Samples.GetCases<MembershipChange>()), GetNames(Samples.MembershipChanges));
    }

    [Fact]
    public void Every_input_is_handled_in_every_role() =>
        Assert.All(CreateNodes(), node => Assert.All(Samples.Inputs(node), input =>
            Assert.NotNull(Raft.Step(node, input).State)));

    [Fact]
    public void Every_message_of_any_term_and_sender_is_handled_in_every_role()
    {
        var count = 0;

        foreach (var node in CreateNodes())
            foreach (var message in CreateMessagesAroundTerm(node).Where(message => !IsFromSecondLeader(node, message)))
                foreach (var from in new[] { S2, S3, S9 })
                {
                    var input = node.CreateReceive(from, message) with { At = node.Now + Ms(1) };

                    Assert.True(Raft.Step(node, input).Sends().Count(IsReply) <= 1, $"{input}");
                    count++;
                }

        Assert.True(count > 200, $"{count}");
    }

    [Fact]
    public void Every_request_gets_exactly_one_reply_unless_it_is_ignored()
    {
        foreach (var node in CreateNodes())
            foreach (var request in CreateMessagesAroundTerm(node).Where(IsRequest).Where(request => !IsFromSecondLeader(node, request)))
            {
                var isNewer = request.Term > node.CurrentTerm;
                var isIgnored = isNewer && request is RequestVote && node.Role is Role.Leader;

                var step = node.Receive(S2, request);

                Assert.Equal(isIgnored ? 0 : 1, step.Sends().Count(send => send.To == S2));
            }
    }

    [Fact]
    public void Message_of_the_largest_possible_term_violates_an_invariant()
    {
        foreach (var node in CreateNodes())
            foreach (var message in Samples.Messages(term: ulong.MaxValue).Where(sent => sent is not SenderRejected && !sent.IsAboutClocks))
                Assert.Equal("a term is below the largest 64-bit number",
                    Assert.Throws<InvariantViolationException>(() => node.Receive(S2, message)).Rule);
    }

    [Fact]
    public void Second_leader_in_the_term_of_a_leader_violates_an_invariant()
    {
        var leader = Given.Leader(term: 4);

        var messages = CreateMessagesAroundTerm(leader).Where(message => IsFromSecondLeader(leader, message)).ToArray();

        Assert.Equal(["AppendEntries", "InstallSnapshot"], GetNames(messages));
        Assert.All(messages, message =>
            Assert.Throws<InvariantViolationException>(() => leader.Receive(S2, message)));
    }

    [Fact]
    public void Time_may_stand_still_but_must_not_go_backwards()
    {
        var node = Given.Follower();

        node.TickAt(node.Now).ChangesNothing(node);
        Assert.Equal("time never goes backwards",
            Assert.Throws<InvariantViolationException>(() => node.TickAt(node.Now + Ms(-0.001))).Rule);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1_000_000)]
    public void Early_late_and_repeated_ticks_are_harmless(double lateMs)
    {
        Assert.All(CreateNodes(), node =>
        {
            var due = node.TickAt(node.NextDeadline + Ms(lateMs)).State;

            var again = due.TickAt(due.Now);

            Assert.True(due.NextDeadline > due.Now);
            again.ChangesNothing(due);
        });
    }

    [Fact]
    public void Same_initial_state_and_inputs_give_the_same_transitions() =>
        RandomSchedules.Generate(steps: 80).Sample(schedule =>
        {
            var run = schedule.Run().ToArray();

            var replay = Replay(RandomSchedules.Boot(), run.Select(step => step.Input));

            Assert.Equal(run.Select(step => step.Step), replay);
        }, iter: 300, print: RandomSchedules.Print);

    [Fact]
    public void Random_schedules_reach_every_role_and_delete_entries()
    {
        var roles = Set<string>();
        var deletions = 0;

        RandomSchedules.Generate(steps: 80).Sample(schedule =>
        {
            foreach (var (_, step) in schedule.Run())
            {
                roles = roles.AddOrUpdate(step.State.Role.GetType().Name);
                deletions += step.Reasons.Count(reason => reason is Reason.EntriesDeleted);
            }
        }, iter: 500, threads: 1, seed: "0N0XIzNsQ0O2", print: RandomSchedules.Print);

        Assert.Equal(Set("Follower", "PreCandidate", "Candidate", "Leader"), roles);
        Assert.True(deletions > 20, $"{deletions}");
    }

    [Fact]
    public void Different_seeds_give_different_election_timeouts()
    {
        var first = FoundedCluster.Boot(S1, ClusterOf(3), Given.Settings with { Seed = 1 }).State;
        var second = FoundedCluster.Boot(S1, ClusterOf(3), Given.Settings with { Seed = 2 }).State;

        Assert.NotEqual(first.ElectionDeadline, second.ElectionDeadline);
    }

    private static NodeState[] CreateNodes() =>
        [.. Given.EveryRole().Select(node => node.Role is Role.Follower ? node.TickAfter(150).State : node)];

    private static RaftMessage[] CreateMessagesAroundTerm(NodeState node) =>
        [.. new[] { -1, 0, 1 }.SelectMany(offset => Samples.Messages(node.CurrentTerm.Value + (ulong)offset))];

    private static bool IsRequest(RaftMessage message) =>
        message is PreVote or RequestVote or AppendEntries or InstallSnapshot;

    private static bool IsReply(Effect.Send send) =>
        send.Message is PreVoteReply or RequestVoteReply or AppendEntriesReply
            or InstallSnapshotReply or ReadIndexReply or ForwardReply;

    private static bool IsFromSecondLeader(NodeState node, RaftMessage message) =>
        message is AppendEntries or InstallSnapshot && message.Term == node.CurrentTerm && node.LeaderId.IsSome;

    private static string[] GetNames(IEnumerable<object> cases) =>
        [.. cases.Select(@case => @case as Type ?? @case.GetType()).Select(type => type.Name).Distinct().Order()];

    private static Transition[] Replay(NodeState state, IEnumerable<Input> inputs) =>
        [.. inputs.Select(input =>
        {
            var step = Raft.Step(state, input);
            state = step.State;
            return step;
        })];
}
