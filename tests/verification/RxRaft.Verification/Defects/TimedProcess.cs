using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Verification;

/// <summary>The result of a child process.</summary>
/// <param name="ExitCode">None if the process was killed because of the timeout.</param>
/// <param name="Output">Everything that it wrote to the standard output and the standard error.</param>
/// <param name="ProcessorTime">
/// The processor time of the process and its child processes, on all cores, so that other programs do not affect it. Where the
/// system does not report it: the elapsed time without interruptions.
/// </param>
internal sealed record ProcessResult(Option<int> ExitCode, string Output, TimeSpan ProcessorTime)
{
    /// <summary>Returns the first error in the output of a build.</summary>
    public Option<string> FindError() => toSeq(Output.Split('\n')).Find(line => line.Contains("error ", StringComparison.Ordinal));
}

/// <summary>Runs a program with a timeout, and measures its processor time.</summary>
internal static class TimedProcess
{
    /// <summary>The shell's <c>times</c> prints two lines: its own processor times, and those of the program with its children.</summary>
    private const string Script = "\"$@\"; code=$?; times; exit $code";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs <c>dotnet</c> to its end. After the timeout, kills it and its child processes.</summary>
    public static ProcessResult RunDotnet(string directory, TimeSpan timeout, params IEnumerable<string> arguments)
    {
        var command = OperatingSystem.IsWindows()
            ? Programs.Dotnet(arguments)
            : Programs.Create("sh", ["-c", Script, "sh", Programs.Dotnet().TargetFilePath, .. arguments]);
        using var process = new TestProcess(command.WithWorkingDirectory(directory));
        var elapsed = Wait(process, timeout);
        if (!process.Exited.IsCompleted)
        {
            process.Kill(entireProcessTree: true);
            return new(None, process.GetText(), elapsed);
        }

        var lines = process.GetLines().ToLookup(line => ParseTimes(line).IsSome);
        var processorTime = toSeq(lines[true]).LastOrNone().Bind(ParseTimes);
        return new(process.Exited.Result, string.Join('\n', lines[false]), processorTime.IfNone(elapsed));
    }

    /// <summary>Adds the user time and the system time in a line such as <c>0m1.50s 0m0.25s</c>.</summary>
    private static Option<TimeSpan> ParseTimes(string line)
    {
        var match = Regex.Match(line, @"^(\d+)m([\d.]+)s (\d+)m([\d.]+)s$");
        return match.Success ? TimeSpan.FromSeconds(60 * (GetNumber(1) + GetNumber(3)) + GetNumber(2) + GetNumber(4)) : None;

        double GetNumber(int group) => double.Parse(match.Groups[group].Value, CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Waits for the exit or the timeout. Each poll counts for at most a few intervals, so that time in which the computer sleeps
    /// or the processes are suspended does not count.
    /// </summary>
    private static TimeSpan Wait(TestProcess process, TimeSpan timeout)
    {
        var elapsed = TimeSpan.Zero;
        while (elapsed < timeout)
        {
            var watch = Stopwatch.StartNew();
            var hasExited = process.Exited.Wait(PollInterval);
            elapsed += watch.Elapsed < 5 * PollInterval ? watch.Elapsed : 5 * PollInterval;
            if (hasExited) break;
        }

        return elapsed;
    }
}
