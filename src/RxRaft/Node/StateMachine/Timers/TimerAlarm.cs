using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Raises an alarm about timers as long as any state machine of a node has that problem. Not thread-safe.</summary>
internal sealed class TimerAlarm(Action<Input> report)
{
    private readonly Dictionary<AlarmKind, SortedDictionary<string, string>> messagesByKind = [];

    /// <summary>Takes a change of one state machine: its new problem, or null.</summary>
    public void Set(string name, AlarmKind kind, string? problem)
    {
        var messages = messagesByKind.GetValueOrDefault(kind) ?? (messagesByKind[kind] = new(StringComparer.Ordinal));
        if (problem is null) messages.Remove(name);
        else messages[name] = name == StateMachineLevel.Main ? problem : $"{problem} (in the state machine '{name}')";
        report(new Input.AlarmChanged(kind, Optional(messages.Values.FirstOrDefault())));
    }
}
