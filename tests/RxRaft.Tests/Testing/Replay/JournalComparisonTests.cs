using System.Linq;

namespace RxRaft.Tests;

/// <summary>Finds the first step in which a changed algorithm differs from the current one, for the inputs of a journal.</summary>
public sealed class JournalComparisonTests
{
    private static readonly NodeId S1 = new(1);

    [Fact]
    public void Changed_state_is_reported_at_the_first_different_step()
    {
        using var journals = new TestJournals(Seq1(S1));
        journals.RecordCluster(seed: 1);
        var path = journals.GetPath(S1);
        var firstVote = JournalReplay.Run(path).OfType<ReplayEvent.Stepped>()
            .First(stepped => stepped.Transition.Reasons.Exists(reason => reason is Reason.VoteGranted));

        var divergence = JournalReplay.Run(path, DropGrantedVotes).OfType<ReplayEvent.Diverged>().First();
        var difference = JournalReplay.Compare(path, Raft.Step, DropGrantedVotes).Single();

        Assert.True(JournalReplay.Compare(path, Raft.Step, Raft.Step).IsNone);
        Assert.Equal(firstVote.Number, divergence.Number);
        Assert.Equal((firstVote.Number, firstVote.Input, firstVote.Offset), (difference.Number, difference.Input, difference.Offset));
        Assert.Equal(["VotedFor", "Effects"], difference.Fields.Map(field => field.Path).ToArray());
        Assert.Contains("VotedFor: ", $"{difference}", StringComparison.Ordinal);
    }

    [Fact]
    public void Changed_reasons_are_reported()
    {
        using var journals = new TestJournals(Seq1(S1));
        journals.RecordCluster(seed: 2);

        var difference = JournalReplay.Compare(journals.GetPath(S1), Raft.Step, RemoveReasons).Single();

        Assert.Equal(["Reasons"], difference.Fields.Map(field => field.Path).ToArray());
        Assert.DoesNotContain(JournalReplay.Run(journals.GetPath(S1), RemoveReasons), replayEvent => replayEvent is ReplayEvent.Diverged);
    }

    [Fact]
    public void Changed_bytes_of_a_message_are_reported()
    {
        using var journals = new TestJournals(toSeq(Range(1, 3)).Map(id => new NodeId((ulong)id)));
        var leader = journals.RecordCluster(seed: 1).Values.First(state => state.Role is Role.Leader).Self;

        var difference = JournalReplay.Compare(journals.GetPath(leader), Raft.Step, ClearSentCommands).Single();

        Assert.Equal(["Effects"], difference.Fields.Map(field => field.Path).ToArray());
        Assert.EndsWith(", with other bytes", difference.Fields[0].Second, StringComparison.Ordinal);
    }

    [Fact]
    public void States_are_compared_field_by_field()
    {
        using var journals = new TestJournals(Seq1(S1));
        journals.RecordCluster(seed: 1);
        var stepped = JournalReplay.Run(journals.GetPath(S1)).OfType<ReplayEvent.Stepped>()
            .First(each => each.Transition.Reasons.Exists(reason => reason is Reason.CommitAdvanced));
        var (before, after) = (stepped.StateBefore, stepped.Transition.State);

        var differences = NodeStateComparison.FindDifferences(before, after);

        var commitIndex = Assert.Single(differences, field => field.Path == "CommitIndex");
        Assert.Equal((before.CommitIndex.ToString(), after.CommitIndex.ToString()), (commitIndex.First, commitIndex.Second));
        Assert.All(differences, field => Assert.NotEqual(field.First, field.Second));
        Assert.Empty(NodeStateComparison.FindDifferences(before, before));
        Assert.Contains($"Self: {before.Self}", NodeStateComparison.DescribeFields(before));
    }

    /// <summary>A node that grants a vote neither records nor sends it.</summary>
    private static Transition DropGrantedVotes(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        return step.Reasons.Exists(reason => reason is Reason.VoteGranted)
            ? step with { State = step.State with { VotedFor = None }, Effects = [] }
            : step;
    }

    private static Transition RemoveReasons(NodeState state, Input input) => Raft.Step(state, input) with { Reasons = [] };

    /// <summary>A leader sends commands of the same length, but with zeros instead of their bytes.</summary>
    private static Transition ClearSentCommands(NodeState state, Input input)
    {
        var step = Raft.Step(state, input);
        return step with { Effects = step.Effects.Map(ClearCommands).Strict() };
    }

    private static Effect ClearCommands(Effect effect) => effect is Effect.Send { Message: RaftMessage.AppendEntries append } send
        ? send with { Message = append with { Entries = [.. append.Entries.Map(ClearCommand)] } }
        : effect;

    private static LogEntry ClearCommand(LogEntry entry) => entry.Payload is Payload.Command command
        ? entry with { Payload = command with { Bytes = new byte[command.Bytes.Length] } }
        : entry;
}
