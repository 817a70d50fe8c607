using static RxRaft.Protocol.Role;

namespace RxRaft.Protocol;

/// <summary>Decides when the states of a node are a <see cref="Shortage.FullState"/>. <see cref="SpaceShortage"/> acts on that.</summary>
/// <remarks>Nodes may measure different sizes. What is in the log is always applied.</remarks>
internal static class StateQuota
{
    private static readonly TimeSpan MaxWaiver = TimeSpan.FromHours(1);

    public static bool IsFull(NodeState state) => state.HasAlarm(AlarmKind.StateFull);

    /// <summary>Whether essential commands may still add data.</summary>
    public static bool HasReserve(NodeState state) =>
        state.Space.Sizes is not { } sizes || sizes.Total < (long)(SpaceShortage.ReserveEnd * sizes.Limit);

    /// <summary>Returns the bytes by which the states can grow until they are full; null if they have not been measured.</summary>
    public static long? GetRoom(NodeState state) => IsFull(state) ? 0 : state.Space.Sizes?.Limit - state.Space.Sizes?.Total;

    /// <summary>Returns the bytes by which a state must shrink to end an alarm, and by which it may grow during an admission.</summary>
    public static long GetMargin(long limit) => Math.Max(1, limit / 16);

    /// <summary>Raises or ends the alarms. Each ends a margin below its threshold, so that it does not flap.</summary>
    public static Transition OnMeasured(NodeState state, StateSizes sizes)
    {
        var (warningLevel, margin) = (sizes.Limit / 4 * 3, GetMargin(sizes.Limit));
        var wasWarned = IsFull(state) || state.HasAlarm(AlarmKind.StateNearlyFull);
        var isFull = sizes.Total >= sizes.Limit - (IsFull(state) ? margin : 0);
        var isNearlyFull = !isFull && sizes.Total >= warningLevel - (wasWarned ? margin : 0);

        var measured = state with { Space = state.Space with { Sizes = sizes } };
        return SetAlarm(measured, AlarmKind.StateNearlyFull, isNearlyFull, () => DescribeNearlyFull(sizes))
            .Then(now => SetAlarm(now, AlarmKind.StateFull, isFull, () => DescribeFull(sizes)));
    }

    /// <summary>Admits all commands for a while. Growth also ends that, because the earlier writers may still run.</summary>
    public static Transition OnAdmitCommands(NodeState state, RequestId request, TimeSpan duration)
    {
        if (duration < TimeSpan.Zero || duration > MaxWaiver)
            return state.Reject(request, RejectionCause.InvalidValue, $"the duration is {duration}: it must be from 0 to one hour");
        if (state.Role is not Leader leader) return state.Answer(request, new RequestOutcome.NotLeader(state.LeaderId));
        if (state.Space.Sizes is not { } sizes)
            return state.Reject(request, RejectionCause.NoState, $"{state.Self} has not measured its state yet: try again");

        var waiver = new QuotaWaiver(state.Now + duration, sizes.Total + GetMargin(sizes.Limit));
        return (state with { Role = leader with { QuotaWaiver = waiver } }).Answer(request, new RequestOutcome.Done());
    }

    public static bool IsWaived(NodeState state, Leader leader) =>
        leader.QuotaWaiver is { } waiver && state.Now < waiver.End && state.Space.Sizes?.Total < waiver.MaxBytes;

    /// <summary>Returns for how long a leader still admits all commands; null if this node does not.</summary>
    public static TimeSpan? GetAdmissionTime(NodeState state) =>
        state.Role is Leader leader && IsWaived(state, leader) ? leader.QuotaWaiver!.End - state.Now : null;

    /// <summary>An active alarm keeps its text, because each new one is logged.</summary>
    private static Transition SetAlarm(NodeState state, AlarmKind kind, bool isActive, Func<string> describe) =>
        !isActive ? state.ClearAlarm(kind)
        : state.HasAlarm(kind) ? state.ToTransition()
        : state.RaiseAlarm(kind, describe());

    private static string DescribeNearlyFull(StateSizes sizes) =>
        $"The state has reached three quarters of {TextFormat.Bytes(sizes.Limit)} (MaxStateBytes). Commands are still accepted, until "
        + "it is full. Remove data, give the nodes more memory, or raise that limit";

    private static string DescribeFull(StateSizes sizes) =>
        $"The state has reached {TextFormat.Bytes(sizes.Limit)} (MaxStateBytes), so commands that need this node are rejected unless they "
        + $"are essential. Remove data until it is below {TextFormat.Bytes(sizes.Limit - GetMargin(sizes.Limit))}, if necessary after "
        + "'rxraft admit'. Or give the nodes more memory, or raise that limit";
}
