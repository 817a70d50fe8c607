using LanguageExt;
using RxRaft.Protocol;

namespace RxRaft.Testing;

/// <summary>The operator of nodes without hosts. It sends random requests to the leader, and waits for no answer.</summary>
/// <param name="mayLoseDisks">Whether three voters must remain, so that the cluster survives the loss of a disk.</param>
internal sealed class HastyOperator(IFaultRun run, SeededRandom random, bool mayLoseDisks) : IOperator
{
    public StorageLossRecovery Recovery { get; } = new(run.Fleet.Cluster);

    /// <summary>Null unless the simulation has a second version of its program.</summary>
    public FeatureUpgrade? FeatureUpgrade { get; set; }

    public bool CanReplaceDisk => Recovery.CanLoseStorage;

    private SimulatedCluster Cluster => run.Fleet.Cluster;

    public void Transfer(Incident incident)
    {
        if (run.Fleet.Leader is not { } leader) return;

        var successor = incident.ChooseMember();
        incident.Detail = $"from {leader} to {successor}";
        _ = leader.RunningNode!.Operators.TryTransferLeadership(successor.Node);
    }

    public void ChangeMembers(Incident incident)
    {
        if (Cluster.Leader is not { } leader) return;

        var (node, requests) = (incident.ChooseMember().Node, Cluster[leader].Operators);
        var configuration = Cluster.GetState(leader).Configuration;
        var voters = Cluster.Nodes.Where(configuration.IsVoter).ToList();
        switch (incident.Random.NextInt(4))
        {
            case 0:
                incident.Detail = $"{leader} is to add {node}";
                _ = requests.TryAddMember(node);
                break;
            case 1 when voters.Count > 3:
                var voter = incident.Choose<NodeId>(voters);
                incident.Detail = $"{leader} is to remove {voter}";
                _ = requests.TryRemoveMember(voter);
                break;
            case 2:
                var newVoters = ChooseVoters(incident);
                incident.Detail = $"{leader} is to make {string.Join(", ", newVoters)} the voters";
                _ = requests.TryChangeMembership(new MembershipChange.Replace(NodeSet.From(newVoters), []));
                break;
            default:
                if (mayLoseDisks && voters.Count <= 3 && configuration.IsVoter(node)) return;

                incident.Detail = $"{leader} is to make {node} a learner";
                _ = requests.TryChangeMembership(new MembershipChange.AddLearner(node));
                break;
        }
    }

    public void Upgrade(Incident incident) => FeatureUpgrade?.Continue();

    public void TakeSnapshots()
    {
        foreach (var node in Cluster.RunningNodes) _ = Cluster[node].Operators.TryTakeSnapshot();
        run.Wait(3 * Cluster.Options.Storage.MaxLatency);
    }

    /// <remarks>The later steps of the replacement are those of <see cref="Recovery"/>.</remarks>
    public void ReplaceDisk(SwarmProcess node, StorageBackup? image = null) =>
        Recovery.LoseStorage(node.Node, Prelude.Optional(image));

    public void Restart(SwarmProcess process, Action? change = null) => Cluster.Redeploy(process.Node, change ?? (() => { }));

    public void Roll(List<SwarmProcess> processes, Action<SwarmProcess> change)
    {
        foreach (var process in processes.FindAll(_ => random.NextBool(0.7))) Restart(process, () => change(process));
    }

    public void ScaleUp(List<SwarmProcess> nodes, Action<SwarmProcess> change)
    {
        foreach (var node in nodes) Restart(node, () => change(node));
    }

    public void RepairCluster()
    {
        run.Fleet.EndAll(incident => incident.Duration is not null);
        Cluster.Start();
    }

    public void OverlookMistake()
    {
        // The incident lasts for its planned time, while the next faults begin.
    }

    /// <summary>Chooses at least three, if there are so many nodes. Often several voters change at once.</summary>
    private SortedSet<NodeId> ChooseVoters(Incident incident)
    {
        SortedSet<NodeId> voters = [.. Cluster.Nodes.Where(_ => incident.Random.NextBool(0.6))];
        while (voters.Count < Math.Min(3, Cluster.Nodes.Count)) voters.Add(incident.Choose(Cluster.Nodes));
        return voters;
    }
}
