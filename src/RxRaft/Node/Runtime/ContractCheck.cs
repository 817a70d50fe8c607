using System.Collections.Generic;

namespace RxRaft;

/// <summary>Keeps a program from running in a cluster whose data has different stored names or types. Not thread-safe.</summary>
/// <remarks>See <see cref="FeatureLevelAttribute"/>. A node that lacks an active level or state machine stops applying instead.</remarks>
internal sealed class ContractCheck(RaftNodeOptions options)
{
    private IReadOnlyList<RecordedContract>? lastChecked;

    /// <summary>Checks the state machines of the node against a configuration. It is fast if the contracts are unchanged.</summary>
    /// <exception cref="ContractMismatchException">A contract differs. The message names the members and the remedies.</exception>
    public void Require(ClusterConfiguration configuration)
    {
        var contracts = configuration.Metadata.Contracts;
        if (ReferenceEquals(contracts, lastChecked)) return;

        var acceptsAll = options.IsDevelopment && configuration.MemberSet.Count == 1;
        if (!contracts.Equals(lastChecked))
            foreach (var machine in options.StateMachines)
                Require(machine, configuration.Metadata.FindContract(machine.ProtocolName), acceptsAll);
        lastChecked = contracts;
    }

    private void Require(RaftStateMachine machine, RecordedContract? recorded, bool acceptsAll)
    {
        if (recorded is not { FeatureLevel: var level } || level < machine.MinFeatureLevel || level > machine.MaxFeatureLevel) return;
        if (machine.Contract.DescribeDifferences(recorded.Json, level) is not { } differences) return;

        var name = TypeNotKeptException.FormatName(machine.ApplicationType);
        if (acceptsAll)
        {
            (options.Host?.LogMissingCheck ?? Console.Error.WriteLine)(
                $"The stored names or types of {name} have changed. In Development that is accepted, and the values of missing "
                + "members are lost. If the node cannot read its data now, delete its data directory. "
                + $"Elsewhere the node would not start: {differences}");
            return;
        }

        var code = TextFormat.Invariant($"{(uint)StableHash.Add(recorded.Hash, machine.Contract.GetHash(level)):x8}");
        if (options.AcceptContract?.Contains(code, StringComparison.OrdinalIgnoreCase) == true) return;

        throw new ContractMismatchException(
            TextFormat.Invariant($"{options.Id} cannot run this release: the stored names or types of {name} have changed ")
            + TextFormat.Invariant($"without a new feature level, and the cluster is at level {level}. ")
            + $"{differences}. No data was changed, so the previous release starts again. "
            + $"If each release can read the data of the other, accept the difference with {nameof(options.AcceptContract)}={code}");
    }
}

/// <summary>Reports that a program's contract differs from that of its cluster. Such a halt is not a defect of RxRaft.</summary>
internal sealed class ContractMismatchException(string message) : InvalidOperationException(message);
