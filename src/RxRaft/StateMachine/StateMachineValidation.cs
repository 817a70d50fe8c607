using System.Collections.Generic;

namespace RxRaft;

/// <summary>Checks a state machine before a node starts. Otherwise its first snapshot would fail, perhaps days later.</summary>
internal static class StateMachineValidation
{
    /// <summary>Checks the JSON contracts of all three types, and that the initial state survives its serializer.</summary>
    /// <exception cref="ArgumentException">Data would be lost; the message names the members.</exception>
    public static void RequireSerializableState<TState, TCommand, TResult>(
        this IStateMachine<TState, TCommand, TResult> stateMachine)
    {
        string[] problems =
        [
            .. FindProblems(stateMachine.StateSerializer, "state", isSeenByApply: true),
            .. FindProblems(stateMachine.CommandSerializer, "command", isSeenByApply: true),
            .. FindProblems(stateMachine.ResultSerializer, "result", isSeenByApply: false),
        ];
        if (problems.Length > 0)
            throw new ArgumentException(
                $"{stateMachine.GetType().Name} cannot be replicated as JSON: {string.Join("; ", problems)}", nameof(stateMachine));

        try
        {
            new SnapshotVerifier<TState, TCommand, TResult>(stateMachine, long.MaxValue)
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

    /// <exception cref="ArgumentException">The state machine has no feature level, or none within the limit.</exception>
    public static void RequireValidFeatureLevels<TState, TCommand, TResult>(
        this IStateMachine<TState, TCommand, TResult> stateMachine, int? limit)
    {
        var (min, max) = (stateMachine.MinFeatureLevel, stateMachine.MaxFeatureLevel);
        if (min < 1 || min > max)
            throw new ArgumentException($"MinFeatureLevel is {min}: it must be from 1 to MaxFeatureLevel, {max}", nameof(stateMachine));
        if (limit < min)
            throw new ArgumentException($"FeatureLevelLimit is {limit}: it must be at least the state machine's MinFeatureLevel, {min}");
    }

    private static IReadOnlyList<string> FindProblems<T>(ISerializer<T> serializer, string name, bool isSeenByApply) =>
        serializer is SystemTextJsonSerializer<T> json ? JsonContractCheck.FindProblems(typeof(T), json.Options, name, isSeenByApply) : [];
}
