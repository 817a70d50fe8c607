using System.Runtime.CompilerServices;

namespace RxRaft;

/// <summary>Checks as many commands of a real node as a small share of its time allows.</summary>
/// <remarks>
/// After a finding every call throws, so that the node stops applying even if a timer's look-ahead has caught the first exception.
/// </remarks>
internal sealed class SampledStateMachine<TState> : StateMachineWrapper<TState>
{
    private const double TimeShare = 0.02;

    /// <summary>Unused time is saved for this long, so that all commands of a short burst are checked.</summary>
    private static readonly TimeSpan MaxSavedTime = TimeSpan.FromSeconds(25);

    private readonly DeterminismCheck<TState> check;
    private readonly Func<MonotonicTime> now;
    private readonly System.Collections.Generic.HashSet<Type> checkedTypes = [];
    private readonly StrongBox<string?> finding;
    private MonotonicTime paidUntil;

    /// <param name="finding">Gets the first problem. Instances that work on the same states on different threads share it.</param>
    public SampledStateMachine(
        RaftStateMachine<TState> stateMachine, CheckDepth depth, Func<MonotonicTime> now, StrongBox<string?> finding)
        : base(stateMachine)
    {
        check = new(stateMachine, depth, problem => finding.Value ??= problem);
        (this.now, this.finding) = (now, finding);
    }

    internal override (TState State, RaftResult Result) Apply(TState state, ICommand<TState> command, ApplyContext context)
    {
        ThrowIfFaulty();

        // The first command of each type is free: a rare type must not hide behind frequent ones, and most of its time is compilation.
        var isFirst = checkedTypes.Add(command.GetType());
        var start = now();
        if (!isFirst && paidUntil > start + MaxSavedTime) return base.Apply(state, command, context);

        var execution = check.Apply(state, command, context);
        if (!isFirst) paidUntil = MonotonicTime.Max(paidUntil, start) + (now() - start) / TimeShare;
        ThrowIfFaulty();
        return execution.GetOutput();
    }

    /// <remarks>A look-ahead that has changed the state may have removed its timer, whose entry then calls nothing but this.</remarks>
    public override RaftTimer<TState>? GetNextTimer(TState state)
    {
        ThrowIfFaulty();
        return base.GetNextTimer(state);
    }

    public override TState UpgradeState(TState state, int featureLevel) =>
        Change(state, old => base.UpgradeState(old, featureLevel), nameof(UpgradeState));

    public override TState ApplyRestore(TState state, bool isClone, ApplyContext context) =>
        Change(state, old => base.ApplyRestore(old, isClone, context), nameof(ApplyRestore));

    private TState Change(TState state, Func<TState, TState> change, string method)
    {
        var changed = check.Change(state, change, method);
        ThrowIfFaulty();
        return changed;
    }

    /// <remarks>A snapshot calls this too, and so never keeps a state that a look-ahead has changed.</remarks>
    public override object? GetComparedValue(TState state) =>
        finding.Value is null
            ? base.GetComparedValue(state)
            : throw new StateMachineDefectException("the state machine has failed a check");

    private void ThrowIfFaulty()
    {
        if (finding.Value is { } problem) throw new StateMachineDefectException(problem);
    }
}
