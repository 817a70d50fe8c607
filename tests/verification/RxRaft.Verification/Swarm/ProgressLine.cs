using System.IO;
using static System.FormattableString;

namespace RxRaft.Verification;

/// <summary>Shows the progress of many runs: one line that is overwritten on a terminal, otherwise a new line every 10 seconds.</summary>
/// <param name="output">Receives the lines.</param>
/// <param name="isTerminal">Whether the current line can be overwritten.</param>
/// <param name="runCount">The planned number of runs.</param>
/// <param name="unit">The name of the runs in the text, for example <c>seeds</c>.</param>
/// <param name="timeLimit">The time after which no new run starts.</param>
internal sealed class ProgressLine(TextWriter output, bool isTerminal, ulong runCount, string unit, TimeSpan timeLimit)
{
    private const int BarWidth = 24;
    private TimeSpan nextUpdate = isTerminal ? TimeSpan.Zero : TimeSpan.FromSeconds(10);
    private int shownWidth;

    /// <summary>Shows the progress if the last update is long enough ago. Called after every run.</summary>
    public void Update(SimulationSummary summary)
    {
        if (summary.Elapsed < nextUpdate) return;

        nextUpdate = summary.Elapsed + (isTerminal ? TimeSpan.FromMilliseconds(200) : TimeSpan.FromSeconds(10));
        var text = FormatText(summary);
        if (!isTerminal)
        {
            output.WriteLine(text);
            return;
        }

        output.Write($"\r{FormatBar(summary)} {text}".PadRight(shownWidth));
        shownWidth = BarWidth + text.Length + 4;
        output.Flush();
    }

    /// <summary>Removes the line from the terminal, so that other lines can be printed.</summary>
    public void Clear()
    {
        if (isTerminal && shownWidth > 0) output.Write($"\r{new string(' ', shownWidth)}\r");
        shownWidth = 0;
    }

    private string FormatText(SimulationSummary summary)
    {
        var (seconds, remaining) = (Math.Max(0.001, summary.Elapsed.TotalSeconds), EstimateRemainingTime(summary));
        return Invariant($"{summary.CompletedRuns} of {runCount} {unit}, {summary.CompletedRuns / seconds:0.0} per second, ")
            + Invariant($"{summary.VirtualTime.TotalSeconds / seconds:0} s of virtual time per second, ")
            + Invariant($"{summary.Failures.Count} failed, {(int)remaining.TotalHours:00}:{remaining:mm\\:ss} left");
    }

    /// <summary>Returns the time until all runs are complete or the time limit is reached, at most a year.</summary>
    private TimeSpan EstimateRemainingTime(SimulationSummary summary)
    {
        var untilComplete = summary.Elapsed.TotalDays * (runCount - summary.CompletedRuns) / Math.Max(1, summary.CompletedRuns);
        var untilLimit    = (timeLimit - summary.Elapsed).TotalDays;
        return TimeSpan.FromDays(Math.Clamp(Math.Min(untilComplete, untilLimit), 0, 365));
    }

    private string FormatBar(SimulationSummary summary)
    {
        var completedRuns = (double)summary.CompletedRuns / Math.Max(1, runCount);
        var elapsedTime   = timeLimit == TimeSpan.MaxValue ? 0 : summary.Elapsed / timeLimit;
        var filledWidth   = (int)(BarWidth * Math.Min(1, Math.Max(completedRuns, elapsedTime)));
        return $"[{new string('#', filledWidth)}{new string('.', BarWidth - filledWidth)}]";
    }
}
