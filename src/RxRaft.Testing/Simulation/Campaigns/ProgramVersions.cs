using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;

namespace RxRaft.Testing;

/// <summary>An old and a new version of a program, whatever the types of its state machine are.</summary>
internal interface IProgramVersions
{
    /// <summary>The name of the state machine in the protocol.</summary>
    string MachineName { get; }

    /// <summary>The feature level that only the new version has.</summary>
    int NewLevel { get; }

    /// <summary>Sets the version for the next starts of a node.</summary>
    void Install(SimulatedCluster cluster, NodeId node, bool isNew);

    /// <summary>Records a violation of <see cref="SimulationFailure.FeatureLevels"/>.</summary>
    void Fail(string detail);
}

/// <summary>Makes a next version of any state machine, and checks at which level both versions apply each command.</summary>
/// <remarks>
/// At its level, the new version has a changed rule: it refuses the command at every eighth index. So a node that uses a wrong level gets
/// another state. It also declares about a quarter of all commands as new, so that they must not be applied below that level.
/// </remarks>
internal sealed class ProgramVersions<TState> : IProgramVersions
{
    private readonly Dictionary<LogIndex, int> appliedLevels = [];
    private readonly Dictionary<string, int> neededLevels = [];     // by the bytes of a command: the lowest with which it was proposed

    public ProgramVersions(RaftStateMachine<TState> stateMachine)
    {
        NewLevel = stateMachine.MaxFeatureLevel + 1;
        Old = new Version(stateMachine, this, NewLevel - 1);
        New = new Version(stateMachine, this, NewLevel);
    }

    public string MachineName => New.ProtocolName;

    public int NewLevel { get; }

    public RaftStateMachine<TState> Old { get; }

    public RaftStateMachine<TState> New { get; }

    public Option<SimulationFailure> Failure { get; private set; }

    public void Install(SimulatedCluster cluster, NodeId node, bool isNew) => cluster.SetStateMachine(node, isNew ? New : Old);

    public void Fail(string detail) => Failure |= new SimulationFailure(SimulationFailure.FeatureLevels, detail);

    private sealed class Version(RaftStateMachine<TState> stateMachine, ProgramVersions<TState> versions, int maxLevel)
        : StateMachineWrapper<TState>(stateMachine)
    {
        private int proposalCount;

        public override int MaxFeatureLevel => maxLevel;

        /// <remarks>It counts instead of looking at the command, so that it also suits a workload that always sends the same one.</remarks>
        internal override CommandLevels GetLevels(ICommand<TState> command, ReadOnlySpan<byte> serialized)
        {
            var declared = base.GetLevels(command, serialized);
            var level = maxLevel == versions.NewLevel && ++proposalCount % 4 == 0 ? maxLevel : declared.Needed;
            var bytes = GetBytes(command);
            versions.neededLevels[bytes] = Math.Min(level, versions.neededLevels.GetValueOrDefault(bytes, level));
            return declared with { Needed = level };
        }

        internal override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context)
        {
            if (context.IsLookahead) return base.Apply(state, command, context);

            var (level, index) = (context.FeatureLevel, context.Index);
            if (level > maxLevel) versions.Fail($"the old program has applied {index} at level {level}");
            if (!versions.appliedLevels.TryAdd(index, level) && versions.appliedLevels[index] != level)
                versions.Fail($"{index} was applied at level {versions.appliedLevels[index]}, and at level {level}");
            if (level < versions.NewLevel && versions.neededLevels.GetValueOrDefault(GetBytes(command)) > level)
                versions.Fail($"{command} needs a higher level, but was applied at {index} at level {level}");

            return level == versions.NewLevel && index.Value % 8 == 0
                ? throw new ChangedRuleException()
                : base.Apply(state, command, context with { FeatureLevel = Math.Min(level, versions.NewLevel - 1) });
        }

        public override TState UpgradeState(TState state, int featureLevel) =>
            featureLevel == versions.NewLevel ? state : base.UpgradeState(state, featureLevel);

        private string GetBytes(ICommand<TState> command) => Convert.ToBase64String(CommandSerializer.ToBytes(command).Span);
    }
}

/// <summary>The changed rule of <see cref="ProgramVersions{TState}"/> has refused a command.</summary>
[SuppressMessage("Design", "CA1064", Justification = "It never leaves the simulation.")]
internal sealed class ChangedRuleException() : Exception("the changed rule of the simulated next version refuses the command")
{
    public static bool IsCauseOf(CommandFailedException failure) => failure.ExceptionType == typeof(ChangedRuleException).FullName;
}
