using System.Linq;

namespace RxRaft.Tests;

public sealed class StorageLossRecoveryTests
{
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void Node_with_a_lost_disk_is_excluded_and_added_again()
    {
        var seeds = Enumerable.Range(1, 200).Select(seed => (ulong)seed)
            .Where(seed => SwarmPlan.FromSeed(seed).Faults.StorageLosses).Take(12);
        var (rejectedVotes, exclusions) = (0, 0);
        foreach (var result in seeds.Select(seed => KeyValueSwarm.Test.Run(seed)))
        {
            Assert.Equal(Option<SimulationFailure>.None, result.Failure);
            rejectedVotes += result.Reasons.Occurred.Exists(reason => reason.Name == "VoteRejectionCause.NeverJoined") ? 1 : 0;
            exclusions   += result.Reasons.Occurred.Exists(reason => reason.Name == "Reason.NodeRejected") ? 1 : 0;
        }

        Assert.True(rejectedVotes > 0 && exclusions > 0, $"runs with rejected votes: {rejectedVotes}, with exclusions: {exclusions}");
    }

    /// <summary>
    /// In the first run, a delayed snapshot chunk reaches the node after the loss, so it has a configuration again. In the others,
    /// the leader has just started and has not committed the configuration without the node yet.
    /// </summary>
    [Theory]
    [InlineData(20784137688)]
    [InlineData(30000021305)]
    [InlineData(30000038166)]
    public void Node_with_a_lost_disk_is_removed_although_it_has_entries_again(ulong seed) =>
        Assert.Equal(Option<SimulationFailure>.None, KeyValueSwarm.Test.Run(seed).Failure);
}
