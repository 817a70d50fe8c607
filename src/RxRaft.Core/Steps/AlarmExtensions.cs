namespace RxRaft.Protocol;

/// <summary>Raises and clears the alarms of a node.</summary>
internal static class AlarmExtensions
{
    /// <summary>Whether an alarm of this kind is active.</summary>
    public static bool HasAlarm(this NodeState state, AlarmKind kind)
    {
        for (var i = 0; i < state.Alarms.Count; i++)
            if (state.Alarms[i].Kind == kind) return true;
        return false;
    }

    /// <summary>Raises an alarm, in place of another one of its kind. Does nothing if the same alarm is active.</summary>
    public static Transition RaiseAlarm(this NodeState state, AlarmKind kind, string message)
    {
        var alarm = new Alarm(kind, message);
        return state.Alarms.Exists(alarm.Equals)
            ? state.ToTransition()
            : (state with { Alarms = GetOtherAlarms(state, kind).Add(alarm) }).WithReason(new Reason.AlarmRaised(alarm));
    }

    /// <summary>Ends the alarm of this kind, if one is active.</summary>
    public static Transition ClearAlarm(this NodeState state, AlarmKind kind) => state.HasAlarm(kind)
        ? (state with { Alarms = GetOtherAlarms(state, kind) }).WithReason(new Reason.AlarmCleared(kind))
        : state.ToTransition();

    /// <summary>Raises an alarm if there is a message, and otherwise ends it.</summary>
    public static Transition SetAlarm(this NodeState state, AlarmKind kind, Option<string> message) =>
        message.Case is string text ? state.RaiseAlarm(kind, text) : state.ClearAlarm(kind);

    private static Seq<Alarm> GetOtherAlarms(NodeState state, AlarmKind kind) => state.Alarms.Filter(alarm => alarm.Kind != kind).Strict();
}
