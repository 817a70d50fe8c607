using System.Threading;

namespace RxRaft;

/// <summary>What the checks of all filters of one state machine share. Thread-safe.</summary>
/// <param name="isExact">Whether each command is checked at once, as in a simulation.</param>
/// <param name="report">Gets a message in English.</param>
internal sealed class FilterChecks<TState>(ISerializer<TState> serializer, Func<MonotonicTime> now, bool isExact, Action<string> report)
{
    private readonly Lock gate = new();
    private readonly ReportLimit reports = new(maxReportsPerPeriod: 3, TimeSpan.FromMinutes(1));

    /// <remarks>Each state keeps what later commands have replaced, so a real node has only a few.</remarks>
    public Checkpoints<TState> Checkpoints { get; } = new(capacity: isExact ? 1_024 : 8);

    public ISerializer<TState> Serializer => serializer;

    public bool IsExact => isExact;

    public MonotonicTime Now => now();

    /// <param name="command">Empty if it is unknown.</param>
    public void ReportMissed(string filter, ReadOnlyMemory<byte> command)
    {
        lock (gate)
            if (reports.Count(DateTimeOffset.MinValue + Now.SinceStart) is null) return;

        var name = command.IsEmpty ? "a command" : $"the command {CommandText.GetName(command)}";
        report($"The filter '{filter}' has left out {name} that changes its part of the state, so a subscriber gets a reset. "
            + "Include that command, or select only the part of the state that the included commands change");
    }
}
