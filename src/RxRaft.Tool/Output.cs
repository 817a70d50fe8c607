using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;

namespace RxRaft.Tool;

/// <summary>Prints the result of a command as text or JSON. Progress goes to the error stream, so that pipes get only the result.</summary>
internal sealed class Output(ParseResult input) : IDisposable
{
    public const string JsonOption = "--json";

    private const string EraseLine = "\r\e[K";

    private static readonly JsonSerializerOptions Compact =
        new(JsonSerializerOptions.Web) { Encoder = StoredText.Readable.Encoder, MaxDepth = StoredText.Readable.MaxDepth };
    private static readonly JsonSerializerOptions Indented = new(Compact) { WriteIndented = true };

    private readonly TextWriter output = input.InvocationConfiguration.Output, errors = input.InvocationConfiguration.Error;
    private readonly bool isJson = input.GetValue<bool>(JsonOption);
    private readonly Stopwatch sinceProgress = Stopwatch.StartNew();
    private bool hasProgressLine;

    /// <summary>Prints either the value as JSON, or the lines.</summary>
    public void Print(object value, params IEnumerable<string> lines) => Write(value, Indented, lines);

    /// <summary>Prints a value as JSON, with or without the option.</summary>
    public void PrintJson(object? value) => output.WriteLine(JsonSerializer.Serialize(value, Indented));

    /// <summary>Prints one of many results. Its JSON is a single line.</summary>
    public void PrintItem(object? value, params IEnumerable<string> lines) => Write(value, Compact, lines);

    /// <summary>Prints a line that has no place in JSON.</summary>
    public void PrintText(string line)
    {
        if (!isJson) Print(line, line);
    }

    /// <summary>Prints a line to the error stream, about something that does not end the command.</summary>
    public void Warn(string text) => Inform($"Warning: {text}.");

    /// <summary>Prints a line to the error stream, so that it is also seen if the result goes into a pipe.</summary>
    public void Inform(string text)
    {
        EraseProgress();
        errors.WriteLine(ToOneLine(text));
    }

    /// <summary>Shows how far long work has come: in place in a terminal, otherwise as a line every 2 s. Short work shows none.</summary>
    public void ShowProgress(string text)
    {
        var isTerminal = errors == Console.Error && !Console.IsErrorRedirected;
        if (sinceProgress.ElapsedMilliseconds < (isTerminal ? 200 : 2_000)) return;

        sinceProgress.Restart();
        hasProgressLine = isTerminal;
        errors.Write(isTerminal ? EraseLine + ToOneLine(text) : ToOneLine(text) + Environment.NewLine);
    }

    /// <summary>Creates a receiver for the number of bytes that are done.</summary>
    public IProgress<long> TrackBytes(string work, long? total = null) => new ByteProgress(this, work, total);

    /// <summary>Erases the progress, before an error is printed.</summary>
    public void Dispose() => EraseProgress();

    /// <summary>Replaces control characters, so that text from a file or a server cannot control the terminal.</summary>
    public static string ToOneLine(string text) => string.Concat(text.Select(letter => char.IsControl(letter) ? ' ' : letter));

    /// <summary>Aligns rows of equal length. Cells are never wrapped or cut, so that grep and awk work.</summary>
    public static IEnumerable<string> FormatTable(params string[][] rows)
    {
        var widths = rows[0].Select((_, column) => rows.Max(row => row[column].Length)).ToArray();
        return rows.Select(row => string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd());
    }

    public static string FormatBytes(long bytes) =>
        bytes < 1 << 10 ? $"{bytes}B" : bytes < 1 << 20 ? $"{bytes / 1024.0:0.0}KiB" : $"{bytes / 1048576.0:0.0}MiB";

    public static string FormatSeconds(double seconds) => seconds < 1 ? $"{seconds * 1000:0.#}ms" : $"{seconds:0.#}s";

    private void Write(object? value, JsonSerializerOptions json, IEnumerable<string> lines)
    {
        EraseProgress();
        foreach (var line in isJson ? [JsonSerializer.Serialize(value, json)] : lines.Select(ToOneLine)) output.WriteLine(line);
    }

    private void EraseProgress()
    {
        if (hasProgressLine) errors.Write(EraseLine);
        hasProgressLine = false;
    }

    private sealed class ByteProgress(Output output, string work, long? total) : IProgress<long>
    {
        public void Report(long value) =>
            output.ShowProgress($"{work}: {FormatBytes(value)}" + (total is { } all ? $" of {FormatBytes(all)}" : ""));
    }
}
