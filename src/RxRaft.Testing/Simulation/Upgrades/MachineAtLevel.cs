using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Testing;

/// <summary>Calls a state machine at one feature level, with all checks that need no earlier release.</summary>
/// <remarks>A failed check throws a <see cref="PropertyViolationException"/>.</remarks>
internal sealed class MachineAtLevel<TState>(RaftStateMachine<TState> stateMachine, int level, bool checksDeterminism)
{
    private const string Removed = "\"(removed)\"";

    public int Level => level;

    public RecordedFormat<TState> States { get; } = new(stateMachine.StateSerializer, stateMachine.Contract.State, level);

    public RecordedFormat<ICommand<TState>> Commands { get; } = new(stateMachine.CommandSerializer, stateMachine.Contract.Commands, level);

    public RecordedFormat<RaftResult> Results { get; } = new(stateMachine.ResultSerializer, stateMachine.Contract.Results, level);

    private IReplicatedMachine<TState> AsAtNode => stateMachine;

    private CheckDepth Depth => checksDeterminism ? CheckDepth.AllStates : CheckDepth.ChangesInPlace;

    private string UpgradeName => TextFormat.Invariant($"UpgradeState to level {level}");

    public string Write(ICommand<TState> command) => Commands.Write(command, GetName(command));

    public string Describe(ICommand<TState> command) => Write(command) is var json && !JsonText.IsBase64(json)
        ? CommandText.ToOneLine(json)
        : CommandText.ToOneLine($"'{GetName(command)}' ({command})");

    /// <summary>Says why a node rejects a command at this level; null if it accepts it.</summary>
    public string? FindRejection(ICommand<TState> command)
    {
        var levels = PreparedCommand.GetLevels(stateMachine, command, stateMachine.CommandSerializer.ToBytes(command).Span);
        return levels.Needed > level ? TextFormat.Invariant($"it needs feature level {levels.Needed}") : levels.FindRemoval(level);
    }

    /// <summary>Returns the sorted class names of the commands that exist at this level, and are not among the given ones.</summary>
    public IReadOnlyList<string> FindUntestedCommands(IEnumerable<Type> types) => stateMachine.Contract.Commands.GetParts(level)
        .Select(part => stateMachine.Commands[part.Name].Type).Except(types).Select(type => type.Name).Order(StringComparer.Ordinal)
        .ToValueList();

    /// <summary>Returns the state of a cluster that begins at this level.</summary>
    public TState CreateInitialState() =>
        level > stateMachine.MinFeatureLevel ? Upgrade(At(level - 1).CreateInitialState()) : RequireSnapshot(AsAtNode.InitialState);

    /// <summary>Migrates the last state of the previous level's recording to this level.</summary>
    public TState UpgradeRecorded(TState state)
    {
        var upgraded = Upgrade(state);
        At(level - 1).RequireNoRemovedInput(
            state, UpgradeName, old => States.Inspect(WriteState(AsAtNode.UpgradeState(old, level))).Digest);
        return upgraded;
    }

    /// <summary>Migrates a state from this level to the highest level.</summary>
    public TState UpgradeToHighestLevel(TState state) =>
        level < stateMachine.MaxFeatureLevel && At(level + 1) is var next ? next.UpgradeToHighestLevel(next.Upgrade(state)) : state;

    /// <summary>Returns the state, or throws if a node would not keep a snapshot of it at this level.</summary>
    public TState RequireSnapshot(TState state) => Violations.Require(
        () =>
        {
            var verifier = new SnapshotVerifier<TState>(stateMachine, maxBytes: long.MaxValue);
            verifier.VerifyLevel(state, level);
            verifier.VerifyInMemory(ReplicatedState.CreateInitial(stateMachine) with { State = state, FeatureLevel = level });
            return state;
        },
        TextFormat.Invariant($"the state at level {level} does not survive a snapshot"));

    public (TState State, CommandOutcome Outcome) Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        context = context with { FeatureLevel = level };
        var (json, description) = (Write(command), $"the command {Describe(command)} at {context.Index}");
        RequireAcceptedTimers(state, description);
        var (next, outcome) = Execute(state, json, context);
        RequireLevel(States.Inspect(WriteState(next)));
        if (outcome.Result is { } result) RequireLevel(Results.Inspect(result));

        RequireNoRemovedInput(state, description, old => GetDigests(Execute(old, json, context).Outcome));
        var kept = Commands.DropRemovedMembers(json);
        return kept == json || GetDigests(Execute(state, kept, context).Outcome) == GetDigests(outcome)
            ? (next, outcome)
            : throw Violations.Create(DescribeRemovedInput(description, stateMachine.Contract.Commands.Find(GetName(command))!.Type!));

        void RequireLevel(StoredData data)
        {
            if ((data.DescribePrematureUse(level) ?? data.DescribeUseAfterRemoval(level)) is { } problem)
                throw Violations.Create($"after {description}, {problem}");
        }
    }

    /// <summary>Returns what must be equal at all nodes, and in all releases.</summary>
    public (string? ExceptionType, ulong? Result, string State) GetDigests(CommandOutcome outcome) =>
        (outcome.ExceptionType, outcome.Result is { } result ? Results.Inspect(result).Digest : null, outcome.StateDigest);

    public string WriteState(TState state) =>
        Violations.Require(() => States.Write(state), TextFormat.Invariant($"a state at level {level} cannot be written"));

    /// <summary>A timer whose command is rejected blocks all later timers.</summary>
    private void RequireAcceptedTimers(TState state, string description)
    {
        var timer = Violations.Require(() => stateMachine.GetNextTimer(state), $"before {description}, GetNextTimer throws");
        foreach (var command in new[] { timer?.AtElapsedTime?.Command, timer?.AtWallClock?.Command }.OfType<ICommand<TState>>())
            if (FindRejection(command) is { } reason)
                throw Violations.Create(TextFormat.Invariant($"GetNextTimer returns {Describe(command)} at level {level}, ")
                    + $"so all later timers would wait: {reason}. "
                    + "Take the timers of a new command from a new member of the state, which UpgradeState fills");
    }

    private MachineAtLevel<TState> At(int other) => new(stateMachine, other, checksDeterminism);

    private TState Upgrade(TState state)
    {
        TState Convert(TState old) => Violations.Require(() => stateMachine.Upgrade(old, level - 1, level), $"{UpgradeName} throws");

        return RequireSnapshot(Check(check => check.Change(state, Convert, UpgradeName)));
    }

    private string GetName(ICommand<TState> command) => stateMachine.Commands[command.GetType()].Name;

    /// <remarks>Each execution reads its own copy of the command, as each node does.</remarks>
    private (TState State, CommandOutcome Outcome) Execute(TState state, string json, ApplyContext context)
    {
        var (command, before) = (Commands.Read(json), WriteState(state));
        var execution = Check(check => check.Apply(state, command, context));
        var after = WriteState(execution.After);
        return (execution.After, new(
            execution.Failure is null ? WriteResult(execution.Output.Result, GetName(command)) : null,
            execution.Failure?.GetType().Name,
            JsonText.IsBase64(before) || JsonText.IsBase64(after) ? CommandOutcome.NoChanges : DescribeChanges(before, after),
            TextFormat.Invariant($"{States.Inspect(after).Digest:x16}")));
    }

    private string DescribeChanges(string before, string after) => JsonText.CreateObject(
        JsonDifference.Find(States.DropRemovedMembers(before), States.DropRemovedMembers(after), "state")
            .Select(change => (change.Path, (string?)(change.New ?? Removed))));

    /// <returns>Null if it cannot be stored. A node drops such a result, in any release.</returns>
    private string? WriteResult(RaftResult result, string commandName)
    {
        try
        {
            var json = Results.Write(result, commandName);
            Results.Read(json);
            return Results.DropRemovedMembers(json);
        }
        catch (Exception)
        {
            return null;
        }
    }

    /// <summary>Throws if an outcome depends on the data of a removed member.</summary>
    /// <remarks>The release that deletes the member runs beside a release that still has its data, and both must agree.</remarks>
    private void RequireNoRemovedInput<T>(TState state, string description, Func<TState, T> observe)
    {
        var whole = WriteState(state);
        var kept = States.DropRemovedMembers(whole);
        if (kept == whole) return;

        var problem = DescribeRemovedInput(description, stateMachine.Contract.State);
        if (!Violations.Require(() => Equals(observe(States.Read(whole)), observe(States.Read(kept))), problem))
            throw Violations.Create(problem);
    }

    private string DescribeRemovedInput(string description, ContractType type)
    {
        var members = type.FindAllParts().Where(part => part.IsMember && part.Levels.Removed <= level).Select(part => part.Source);
        return TextFormat.Invariant($"at level {level}, {description} depends on a removed member ({string.Join(", ", members)}): ")
            + "use it only below the level of its removal, because a later release will not have its data";
    }

    private T Check<T>(Func<DeterminismCheck<TState>, T> call)
    {
        string? problem = null;
        var output = call(new(stateMachine, Depth, found => problem ??= found, ReversedTrieNode.Tries));
        return problem is null ? output : throw Violations.Create(problem);
    }
}
