using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Checks a state machine before a node starts. Otherwise its first snapshot would fail, perhaps days later.</summary>
internal static class StateMachineValidation
{
    /// <summary>Each level has a contract, and a call of <c>UpgradeState</c>.</summary>
    private const int MaxLevelCount = 1_000;

    private const int MaxNamedMembers = 10;

    /// <summary>Runs all checks.</summary>
    /// <exception cref="ArgumentException">One has failed; the message says what to change.</exception>
    public static void RequireValid<TState>(this IStateMachine<TState> stateMachine)
    {
        try
        {
            if (KeptTypes.IsNative) stateMachine.InspectAllTypes();
            else ImplicitTypeClasses.Prepare(typeof(TState));
            stateMachine.RequireImmutableTypes();
            stateMachine.RequireValidFeatureLevels();
            stateMachine.RequireSerializableState();
            stateMachine.RequireConstantInitialState();
        }
        catch (TypeNotKeptException failure)
        {
            throw new ArgumentException(
                $"{stateMachine.ApplicationType.Name} cannot be checked. {failure.Message}", nameof(stateMachine), failure);
        }
    }

    /// <remarks>Commands may be mutable, because <c>Apply</c> gets a copy of its own from the log.</remarks>
    /// <exception cref="ArgumentException">A state or result can be changed in place; the message names the members.</exception>
    public static void RequireImmutableTypes<TState>(this IStateMachine<TState> stateMachine)
    {
        if (stateMachine.AllowsMutableTypes) return;

        string[] problems =
        [
            .. MutableTypes.FindProblems(typeof(TState), "state"),
            .. stateMachine.Commands.Kinds.SelectMany(kind => MutableTypes.FindProblems(kind.ResultType, $"(result as {kind.Name})")),
        ];
        if (problems.Length == 0) return;

        var rest = problems.Length > MaxNamedMembers ? $"; and {problems.Length - MaxNamedMembers} more" : "";
        throw new ArgumentException(
            $"{stateMachine.ApplicationType.Name} uses mutable types, "
                + "but snapshots, timers and readers still need the old state after Apply. "
                + $"{string.Join("; ", problems.Take(MaxNamedMembers))}{rest}. If your code copies each object before it changes it, "
                + $"add this to the state machine instead: public override bool {nameof(stateMachine.AllowsMutableTypes)} => true;",
            nameof(stateMachine));
    }

    /// <exception cref="ArgumentException">Two calls return different initial states, so two nodes would have different ones.</exception>
    public static void RequireConstantInitialState<TState>(this IStateMachine<TState> stateMachine)
    {
        object? GetInitial() => stateMachine.GetComparedValue(stateMachine.InitialState);

        if (ValueDifference.Find(GetInitial(), GetInitial(), "state") is { } path)
            throw new ArgumentException(
                $"InitialState has a different {path} each time, so the nodes would differ: set times and new ids with a command",
                nameof(stateMachine));
    }

    /// <summary>Checks the JSON contracts of all stored types, and that the initial state survives its serializer.</summary>
    /// <exception cref="ArgumentException">Data would be lost; the message names the members.</exception>
    public static void RequireSerializableState<TState>(this IStateMachine<TState> stateMachine)
    {
        var application = StateMachineOptions.FindAssemblies(stateMachine.ApplicationType, typeof(TState));
        IEnumerable<string> FindProblems<T>(ISerializer<T> serializer, string noun, bool isSeenByApply) =>
            from one in (serializer as StoredNameSerializer<TState, T>)?.Contents ?? []
            where one.Content.JsonOptions is not null
            group (one.Content.Type, $"({noun} as {one.Name})") by one.Content.JsonOptions into roots
            from problem in JsonContractCheck.FindProblems(roots, roots.Key!, isSeenByApply, application)
            select problem;

        string[] problems =
        [
            .. stateMachine.StateSerializer is SystemTextJsonSerializer<TState> json
                ? JsonContractCheck.FindProblems(typeof(TState), json.Options, "state", refusesCultures: true, application)
                : [],
            .. TableTypes.MayContainTable(typeof(TState))
                ? DeclaredIndex.FindMisplaced(typeof(TState), application.SelectMany(DeclaredPart.GetTypes))
                : [],
            .. FindProblems(stateMachine.CommandSerializer, "command", isSeenByApply: true),
            .. FindProblems(stateMachine.ResultSerializer, "result", isSeenByApply: false),
        ];
        if (problems.Length > 0)
            throw new ArgumentException(
                $"{stateMachine.ApplicationType.Name} cannot be replicated as JSON: {JsonContractCheck.Describe(problems)}",
                nameof(stateMachine));

        try
        {
            new SnapshotVerifier<TState>(stateMachine, long.MaxValue)
                .VerifyInMemory(ReplicatedState.CreateInitial(stateMachine));
        }
        catch (Exception failure)
        {
            var cause = failure is SerializationLossException { InnerException: { } inner } ? inner : failure;
            throw new ArgumentException(
                $"The initial {typeof(TState)} cannot be written into a snapshot and read back: {cause.Message}",
                nameof(stateMachine), cause);
        }
    }

    /// <exception cref="ArgumentException">The range of feature levels is empty, or an attribute names an invalid level.</exception>
    public static void RequireValidFeatureLevels<TState>(this IStateMachine<TState> stateMachine)
    {
        var (min, max) = (stateMachine.MinFeatureLevel, stateMachine.MaxFeatureLevel);
        if (min < 1 || min > max)
            throw new ArgumentException($"MinFeatureLevel is {min}: it must be from 1 to MaxFeatureLevel, {max}", nameof(stateMachine));
        if (max - min >= MaxLevelCount)
            throw new ArgumentException(
                $"The feature levels reach from {min} to {max}, but a release supports at most {MaxLevelCount}: "
                + "number the levels 1, 2, 3 and so on, or raise MinFeatureLevel",
                nameof(stateMachine));

        if (FindHiddenLevel(stateMachine.Contract) is { } hidden)
            throw new ArgumentException(
                $"{hidden.Name} has a [FeatureLevel], which has no effect within a value that your JsonConverter writes: delete the "
                    + "attribute, override MaxFeatureLevel, and return the level of each command from GetFeatureLevel",
                nameof(stateMachine));

        foreach (var part in stateMachine.Contract.AllParts)
        {
            if (part.Levels.Added < 1 || part.Levels.Removed <= part.Levels.Added)
                throw new ArgumentException(
                    $"{part.Source} exists at no feature level: Added must be at least 1, and Removed above it", nameof(stateMachine));
            if (part.FindRemovedDefault() is { } removed)
                throw new ArgumentException(
                    $"{removed.Source} is removed, but it is the default of {part.Source}, which cannot change: remove that member too",
                    nameof(stateMachine));
            if (part.HighestLevel > max)
                throw new ArgumentException(
                    $"{part.Source} has level {part.HighestLevel}, but MaxFeatureLevel is {max}: raise it, or delete the override",
                    nameof(stateMachine));
        }
    }

    /// <summary>Finds a type whose members declare levels, but which only converters of the application write.</summary>
    private static Type? FindHiddenLevel(StateMachineContract contract)
    {
        var types = contract.AllParts.Select(part => part.Type).Where(type => type?.Declaration is not null)
            .ToLookup(type => type!.Form == ContractForm.Scalar, type => type!.Declaration!);
        return types[true].SelectMany(DeclaredPart.FindPossibleTypes)
            .FirstOrDefault(type => ContractReader.DeclaresLevels(type) && !types[false].Any(type.IsAssignableFrom));
    }

    /// <summary>Finds a type that is not kept now, and not when the first value has it.</summary>
    private static void InspectAllTypes<TState>(this IStateMachine<TState> machine)
    {
        var compared = machine.GetComparedValue(machine.InitialState)?.GetType() ?? typeof(TState);
        var ofCommands = machine.Commands.Kinds.SelectMany(kind => new[] { kind.Type, kind.ResultType });
        Type[] roots = [typeof(TState), compared, .. ofCommands];
        var types = roots.SelectMany(DeclaredPart.FindPossibleTypes).ToList();
        if (ImplicitTypeClasses.FindProblems(types, machine.ApplicationType.Assembly).FirstOrDefault() is { } problem)
            throw new ArgumentException(problem);

        var members = types.SelectMany(type => ValueShape.For(type).Members);
        foreach (var member in members) _ = ValueShape.For(member.Type);        // the schema ends at the structs of a library
    }
}
