using System.Collections.Generic;
using System.IO;

namespace RxRaft.Tests;

/// <summary>The state of a node can be written to a journal and read again.</summary>
public sealed class NodeStateCodecTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Every_state_of_a_run_with_random_faults_is_read_as_it_was_written()
    {
        var states = new List<NodeState>();
        for (var seed = 1UL; seed <= 3; seed++)
            Campaign.RunWithFaults((state, input) =>
            {
                var step = Raft.Step(state, input);
                if (states.Count < 20_000) states.Add(step.State);
                return step;
            }, seed).Dispose();

        Assert.All(states, state =>
        {
            var (tree, entries) = (TreeCodec.Write(state), state.Log.EntriesAfter(state.Log.Base.Index));
            var decoded = TreeCodec.Read<NodeState>(tree);
            decoded = decoded with { Log = LogCodec.WithEntries(decoded.Log, entries) };
            Assert.Equal(state, decoded);
            Assert.Equal(tree, TreeCodec.Write(decoded));
            Assert.Equal((state.Log.ConfigurationIndex, state.Log.Size), (decoded.Log.ConfigurationIndex, decoded.Log.Size));
        });
        foreach (var role in typeof(Role).GetNestedTypes()) Assert.Contains(states, state => state.Role.GetType() == role);
    }

    [Fact]
    public void Case_and_fields_have_their_own_names_in_the_order_of_their_declaration()
    {
        var tree = TreeCodec.Write<ClusterConfiguration>(ClusterConfiguration.Of(1, 2, 3));

        Assert.Equal("Simple", tree.Type);
        Assert.Equal(["Voters", "Learners", "Metadata"], tree.Names);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("s4:7000")]
    public void Field_that_may_be_null_is_read_as_it_was_written(string? address)
    {
        MembershipChange change = new MembershipChange.Add(new(4)) { Address = address };

        Assert.Equal(change, TreeCodec.Read<MembershipChange>(TreeCodec.Write(change)));
    }

    [Theory]
    [InlineData("Voters")]
    [InlineData("Metadata")]
    public void Missing_field_is_an_error_that_names_it(string field)
    {
        var tree = TreeCodec.Write<ClusterConfiguration>(ClusterConfiguration.Of(1, 2, 3));
        tree.Names[tree.Names.IndexOf(field)] = "Other";

        var failure = Assert.Throws<InvalidDataException>(() => TreeCodec.Read<ClusterConfiguration>(tree));

        Assert.Equal($"a Simple has no {field}", failure.Message);
    }
}
