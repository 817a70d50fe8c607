using System.Linq;
using static RxRaft.Tests.Releases;

namespace RxRaft.Tests;

/// <summary>Which contract a leader records. Each program is given by the hashes of its levels.</summary>
public sealed class RecordedContractTests
{
    private readonly NodeState leader = Deploy(Given.EstablishedLeader(), 10).RunUpgrade();

    [Fact]
    public void First_entry_of_a_cluster_records_the_contract_of_its_level() =>
        Assert.Equal((2, 20UL), GetRecorded(Deploy(Given.Candidate(), 10, 20).Receive(S2, Messages.VoteGranted(4)).State));

    [Fact]
    public void New_cluster_does_not_activate_a_state_machine_whose_contracts_differ()
    {
        var elected = DeployAtS3(Deploy(Given.Candidate(), 10), 11).Receive(S2, Messages.VoteGranted(4)).State;

        Assert.Empty(elected.Configuration.Metadata.ActiveMachines);
        var refusal = Assert.IsType<RequestOutcome.Rejected>(UpgradeText.RefuseInactiveMachine(elected, StateMachineLevel.Main));
        Assert.Contains("has a different contract at S3 than at S1", refusal.Reason);
    }

    [Fact]
    public void New_level_replaces_the_contract() => Assert.Equal((2, 20UL), GetRecorded(Deploy(leader, 10, 20).RunUpgrade()));

    [Fact]
    public void Level_waits_while_a_member_has_another_contract_for_it()
    {
        var waiting = DeployAtS3(Deploy(leader, 10, 20), 10, 21).RunUpgrade();

        Assert.Equal((1, 10UL), GetRecorded(waiting));
        Assert.Contains("at level 2 has a different contract at S3", (string)UpgradeText.DescribeProgress(waiting));
    }

    [Fact]
    public void Level_waits_while_the_states_of_members_differ()
    {
        var diverged = leader with { StateCheck = leader.StateCheck with { Different = leader.StateCheck.Different.Add(S3) } };

        var waiting = Deploy(diverged, 10, 20).RunUpgrade();

        Assert.Equal((1, 10UL), GetRecorded(waiting));
        Assert.Contains("the states of the nodes differ", (string)UpgradeText.DescribeProgress(waiting));
    }

    [Fact]
    public void Accepted_contract_is_recorded_only_when_all_members_have_it_and_none_holds_upgrades()
    {
        var accepted = Deploy(leader, 11);

        Assert.Equal((1, 10UL), GetRecorded(DeployAtS3(accepted, 10).RunUpgrade()));
        Assert.Equal((1, 10UL), GetRecorded(accepted.WithHoldAtS3().RunUpgrade()));
        Assert.Equal((1, 11UL), GetRecorded(accepted.RunUpgrade()));
    }

    [Fact]
    public void Accepted_contract_counts_as_an_upgrade_so_that_each_node_takes_a_snapshot() =>
        Assert.Equal(1, Deploy(leader, 11).RunUpgrade().Configuration.Metadata.UpgradeCount);

    private static StateMachineSupport Support(ulong[] hashes) => MainUpTo(hashes.Length) with { ContractHashes = hashes };

    private static NodeState Deploy(NodeState state, params ulong[] hashes)
    {
        var contracts = hashes.Select((hash, position) => new RecordedContract(StateMachineLevel.Main, position + 1, hash, "{}"));
        return (state with { Identity = state.Identity with { Contracts = [.. contracts] } }).Deploy(Support(hashes));
    }

    private static NodeState DeployAtS3(NodeState state, params ulong[] hashes) =>
        state.WithMember(S3, info => info with { StateMachines = [Support(hashes)] });

    private static (int Level, ulong Hash) GetRecorded(NodeState state) =>
        Assert.Single(state.Configuration.Metadata.Contracts) is var contract ? (contract.FeatureLevel, contract.Hash) : default;
}
