using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Raises <see cref="AlarmKind.TimerStuck"/> as long as any state machine of a node has late timers. Not thread-safe.</summary>
internal sealed class TimerAlarm(Action<Input> report)
{
    private readonly SortedDictionary<string, string> messages = new(StringComparer.Ordinal);

    /// <summary>Takes a change of one state machine: its new problem, or null.</summary>
    public void Set(string part, string? problem)
    {
        if (problem is null) messages.Remove(part);
        else messages[part] = part == PartLevel.Main ? problem : $"{problem} (in the part '{part}')";
        report(new Input.AlarmChanged(AlarmKind.TimerStuck, Optional(messages.Values.FirstOrDefault())));
    }
}
