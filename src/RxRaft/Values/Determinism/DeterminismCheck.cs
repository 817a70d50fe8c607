using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;

namespace RxRaft;

/// <summary>Calls a state machine, and checks that another node would come to the same state and result. Not thread-safe.</summary>
/// <remarks>
/// It applies a command twice, then with reversed hash collections, and then to a copy of the state from its snapshot, with another order
/// of strings. The simulator and real nodes decide which commands are checked.
/// </remarks>
/// <param name="stateMachine">The state machine of the application.</param>
/// <param name="depth">What is checked.</param>
/// <param name="report">Gets each finding. It must not throw, because an exception could become the result of the command.</param>
/// <param name="tries">Null at a real node, which leaves the collections of LanguageExt in their order.</param>
internal sealed class DeterminismCheck<TState>(
    IStateMachine<TState> stateMachine, CheckDepth depth, Action<string> report, IHashTries? tries = null)
{
    private const string ClockAdvice =
        "Use context.WallClock instead of the system clock, use context.NewId() for a new id, and put random values into the command";

    private const string ChangeInPlace = "changes the state that it gets. Return a copy instead";

    private static readonly ConcurrentDictionary<Type, bool> IsMutable = new();

    /// <summary>The state that was restored last. The next command usually begins with it.</summary>
    private (TState State, TState Copy, string? Problem)? lastRestored;

    /// <summary>The approximate number of values in the state for which a command was repeated last.</summary>
    public long LastValueCount { get; private set; }

    /// <summary>Writes and reads states. A simulation passes one without its injected faults.</summary>
    public ISerializer<TState> StateSerializer { get; init; } = stateMachine.StateSerializer;

    /// <summary>Whether findings may quote commands and exceptions. Those of a real node become alarms.</summary>
    private bool ShowsData => tries is not null;

    /// <summary>Applies a command, and checks that.</summary>
    public Execution Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        var before = Evaluate(() => ComputeDigest(state));
        var original = before.MayRepeat ? Evaluate(() => CopyIfMutable(command))! : command;
        var execution = Execute(state, command, context);
        Check(original, context, () =>
            ComputeDigest(state) != before ? ChangeInPlace : before.MayRepeat ? Repeat(execution, original, context) : null);
        return execution;
    }

    /// <summary>Applies a command that a node has applied before, and compares the two executions.</summary>
    public Execution ApplyAgain(
        (NodeId Node, Execution Execution) first, NodeId node, TState state, ICommand<TState> command, ApplyContext context)
    {
        var execution = Execute(state, command, context);
        Check(command, context, () => CompareNodes(first, node, execution));
        return execution;
    }

    /// <summary>Changes a state without a command, and again with everything that can differ at another node.</summary>
    /// <param name="state">The state before.</param>
    /// <param name="change">Calls the state machine.</param>
    /// <param name="method">The name of the method that it calls.</param>
    public TState Change(TState state, Func<TState, TState> change, string method)
    {
        var before = Evaluate(() => ComputeDigest(state));
        var changed = change(state);
        if (Evaluate(() => ComputeDigest(state)) != before) report($"{method} {ChangeInPlace}");
        if (!before.MayRepeat) return changed;

        var reordered = Evaluate(() => CreateRewriter(HashOrder.ReversedExceptInComparisons).Rewrite(Restore(state).Copy))!;
        var other = OtherCulture.Run(() => ReorderedRows.Run(HashOrder.ReversedExceptInComparisons, tries, () => change(reordered)));
        if (Evaluate(() => FindDifference(changed, CreateRewriter(HashOrder.Original).Rewrite(other))) is { } path)
            report($"{method} gives a different {path} at another node. It must not "
                + "depend on a clock, the order of strings or of a hash collection, or the shape of a tree");
        return changed;
    }

    /// <summary>Checks only that a state can be written into a snapshot, and read back.</summary>
    public void CheckStorage(TState state)
    {
        if (Evaluate(() => FindStorageProblem(state)) is { } problem) report($"no snapshot can have the last state: {problem}");
    }

    private (ulong Digest, bool MayRepeat) ComputeDigest(TState state)
    {
        if (depth == CheckDepth.AllStates) return (ValueDigest.Compute(GetComparedValue(state)), true);

        var (digest, isComplete) = ValueDigest.Sample(GetComparedValue(state));
        return (digest, isComplete && depth == CheckDepth.SmallStates);
    }

    private void Check(ICommand<TState> command, ApplyContext context, Func<string?> findProblem)
    {
        if (Evaluate(findProblem) is { } problem) report($"the command at {context.Index} ({Evaluate(() => Format(command))}) {problem}");
    }

    private string? CompareNodes((NodeId Node, Execution Execution) first, NodeId node, Execution execution)
    {
        if (FindDifference(first.Execution, execution) is not { } path) return null;

        var nodes = node == first.Node ? $"on {node} before and after a restart" : $"on {first.Node} and {node}";
        return FindDifference(first.Execution.Before, execution.Before) is { } earlierPath
            ? $"starts from a different {earlierPath} {nodes}. Check InitialState, the state serializer and the earlier commands"
            : $"gives a different {path} {nodes}. {ClockAdvice}; a snapshot can also change the order of a dictionary or set";
    }

    private string? Repeat(Execution execution, ICommand<TState> command, ApplyContext context)
    {
        if (FindDifference(execution, ExecuteAgain(execution.Before, command, context)) is { } path)
            return $"gives a different {path} when it is applied to the same state again. {ClockAdvice}";

        if (FindOrderDependence(execution, command, context, HashOrder.Reversed) is not null
            && FindOrderDependence(execution, command, context, HashOrder.ReversedExceptInComparisons) is { } orderedPath)
            return $"gives a different {orderedPath} when hash collections enumerate in another order, as they do in another process. "
                + "Sort their items, or use a sorted collection; for strings, with StringComparer.Ordinal";

        if (context.LibraryLevel >= LibraryLevels.Conditions && TimerDependsOnOrder(execution.After))
            return "makes a state whose next timer differs when hash collections enumerate in another order, as they do in another "
                + "process. Let GetNextTimer order equal deadlines by an id; for strings, with StringComparer.Ordinal";

        var restored = Restore(execution.Before).Copy;
        return FindStorageProblem(execution.After) is { } problem
            ? $"makes a state that no snapshot can have: {problem}"
            : RepeatOnAnotherMachine(execution, restored, command, context);
    }

    /// <summary>Every node asks for the timer that it fires. Among equal deadlines, <c>MinBy</c> takes the first that it meets.</summary>
    private bool TimerDependsOnOrder(TState state)
    {
        if (FindTimer(state) is not { } timer) return false;

        var rewriter = CreateRewriter(HashOrder.ReversedExceptInComparisons);
        var reordered = rewriter.Rewrite(state);
        if (!rewriter.HasChanges) return false;

        var other = ReorderedRows.Run(HashOrder.ReversedExceptInComparisons, tries, () => FindTimer(reordered));
        return ValueDigest.Compute(timer) != ValueDigest.Compute(CreateRewriter(HashOrder.Original).Rewrite(other));
    }

    private object? FindTimer(TState state)
    {
        try
        {
            return stateMachine.GetNextTimer(state) is { } timer ? (timer.AtElapsedTime, timer.AtWallClock) : null;
        }
        catch (Exception failure) when (!LocalFailures.IsLocal(failure))
        {
            return null;        // it has an alarm of its own
        }
    }

    private string? FindStorageProblem(TState state) =>
        ValueDigest.Inspect(GetComparedValue(state), "state").MachineDependence ?? Restore(state).Problem;

    private string? RepeatOnAnotherMachine(Execution execution, TState restored, ICommand<TState> command, ApplyContext context)
    {
        // Both changes at once, because usually neither matters.
        if (FindDifference(execution, OtherCulture.Run(() => ExecuteAgain(restored, command, context))) is null) return null;

        if (FindDifference(execution, ExecuteAgain(restored, command, context)) is { } path)
            return $"gives a different {path} after the state is restored from a snapshot. Select and Map of LanguageExt's Set and Map "
                + "follow the shape of the tree: call AsEnumerable() first. Nor does a snapshot keep which objects are the same instance, "
                + "or the exception in an Error";

        // The order of the items in a result does no harm.
        var other = OtherCulture.Run(() => ExecuteAgain(execution.Before, command, context));
        return FindDifference(execution.After, other.After) is { } statePath
            ? $"gives a different {statePath} on a machine that sorts strings differently, as one without ICU does. "
                + "Use StringComparer.Ordinal to sort"
            : null;
    }

    /// <summary>Returns a state as it is read from a snapshot. If that fails, it returns the state itself and the reason.</summary>
    private (TState Copy, string? Problem) Restore(TState state)
    {
        if (lastRestored is not { } last || !SameValue.IsSameState(last.State, state) || stateMachine.AllowsMutableTypes)
            lastRestored = last = WriteAndRead(state);
        return (last.Copy, last.Problem);
    }

    private (TState State, TState Copy, string? Problem) WriteAndRead(TState state)
    {
        try
        {
            var copy = StateSerializer.CreateCopy(state);
            return FindDifference(state, copy) is null
                ? (state, copy, null)
                : (state, state, ValueDifference.DescribeLoss(GetComparedValue(state), GetComparedValue(copy)));
        }
        catch (Exception failure) when (failure is not TypeNotKeptException && !LocalFailures.IsLocal(failure))
        {
            var showsMessage = ShowsData || failure is SerializationLossException { InnerException: null };
            return (state, state, showsMessage ? failure.Message : $"its serializer throws {failure.GetType().Name}");
        }
    }

    private string? FindOrderDependence(Execution execution, ICommand<TState> command, ApplyContext context, HashOrder order)
    {
        var rewriter = CreateRewriter(order);
        var input = rewriter.Rewrite((State: execution.Before, Command: CopyIfMutable(command)));
        LastValueCount = rewriter.ValueCount;
        if (!rewriter.HasChanges) return null;

        var reordered = ReorderedRows.Run(order, tries, () => Execute(input.State, input.Command, context));
        return FindDifference(execution, reordered with { Output = CreateRewriter(HashOrder.Original).Rewrite(reordered.Output) });
    }

    /// <summary><c>Apply</c> may change its command, so each repetition needs its own.</summary>
    private ICommand<TState> CopyIfMutable(ICommand<TState> command) =>
        IsMutable.GetOrAdd(command.GetType(), static type => MutableTypes.FindProblems(type, "command").Count > 0)
            ? stateMachine.CommandSerializer.Deserialize(stateMachine.CommandSerializer.ToBytes(command))
            : command;

    private Execution ExecuteAgain(TState state, ICommand<TState> command, ApplyContext context) =>
        Execute(state, CopyIfMutable(command), context);

    private Execution Execute(TState state, ICommand<TState> command, ApplyContext context)
    {
        try
        {
            return new(state, stateMachine.Apply(state, command, context), null);
        }
        catch (Exception failure) when (!LocalFailures.IsLocal(failure))
        {
            return new(state, default, failure);
        }
    }

    private string? FindDifference(Execution one, Execution other)
    {
        if (one.FailureText != other.FailureText) return $"exception ({DescribeFailure(one)}, or {DescribeFailure(other)})";
        if (one.Failure is not null) return null;

        var (result, otherResult) = (one.Output.Result, other.Output.Result);
        return FindDifference(one.Output.State, other.Output.State)
            ?? (ValueDifference.Find(result.Value, otherResult.Value, "result") is { } path
                && !ValueDifference.AreDeclaredEqual(result, otherResult) ? path : null);
    }

    private string? FindDifference(TState one, TState other)
    {
        using var tables = new TableScope(stateMachine.JsonOptions);
        return ValueDifference.Find(GetComparedValue(one), GetComparedValue(other), "state");
    }

    private HashOrderRewriter CreateRewriter(HashOrder order) => new(order, tries);

    private object? GetComparedValue(TState state) => stateMachine.GetComparedValue(state);

    private string Format(ICommand<TState> command)
    {
        var bytes = stateMachine.CommandSerializer.ToBytes(command);
        return ShowsData ? CommandText.FormatContent(stateMachine.CommandSerializer, bytes) : CommandText.GetName(bytes);
    }

    private string DescribeFailure(Execution execution) =>
        ShowsData || execution.Failure is null ? execution.FailureText : execution.Failure.GetType().Name;

    /// <summary>Keeps a failure of the check itself from becoming the result of a command.</summary>
    private T? Evaluate<T>(Func<T> check)
    {
        try
        {
            return check();
        }
        catch (TypeNotKeptException)
        {
            return default;     // that shows no defect, and would stop all native nodes at once. The next snapshot raises an alarm
        }
        catch (Exception failure) when (!LocalFailures.IsLocal(failure))
        {
            var cause = ShowsData ? $"{failure}" : $"{failure.GetType().Name} {failure.StackTrace}";
            report($"the states cannot be compared. Correct GetComparedValue, or turn CheckDeterminism off: {cause}");
            return default;
        }
    }

    /// <summary>One call of <c>Apply</c>.</summary>
    public sealed record Execution(TState Before, (TState State, RaftResult Result) Output, Exception? Failure)
    {
        public TState After => Failure is null ? Output.State : Before;

        public string FailureText => Failure is null ? "none" : $"{Failure.GetType().Name}: {Failure.Message}";

        /// <summary>Returns or throws what the state machine did.</summary>
        public (TState State, RaftResult Result) GetOutput()
        {
            if (Failure is not null) ExceptionDispatchInfo.Throw(Failure);
            return Output;
        }
    }
}

/// <summary>How much a <see cref="DeterminismCheck{TState}"/> does.</summary>
internal enum CheckDepth
{
    /// <summary>It calls the state machine once, and looks for changes in the part that <see cref="ValueDigest.Sample"/> reads.</summary>
    ChangesInPlace,

    /// <summary>It also repeats the call, if that part is the whole state.</summary>
    SmallStates,

    /// <summary>It checks everything, however long that takes.</summary>
    AllStates,
}
