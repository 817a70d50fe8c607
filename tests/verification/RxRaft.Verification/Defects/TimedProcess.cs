using System.Collections.Generic;
using System.Diagnostics;

namespace RxRaft.Verification;

/// <summary>The result of a child process.</summary>
/// <param name="ExitCode">None if the process was killed because of the timeout.</param>
/// <param name="Output">Everything that it wrote to the standard output and the standard error.</param>
internal sealed record ProcessResult(Option<int> ExitCode, string Output)
{
    /// <summary>Returns the first error in the output of a build.</summary>
    public Option<string> FindError() => toSeq(Output.Split('\n')).Find(line => line.Contains("error ", StringComparison.Ordinal));
}

/// <summary>Runs a program with a timeout.</summary>
internal static class TimedProcess
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs <c>dotnet</c> to its end. After the timeout, kills it and its child processes.</summary>
    public static ProcessResult RunDotnet(string directory, TimeSpan timeout, params IEnumerable<string> arguments)
    {
        using var process = new TestProcess(Programs.Dotnet(arguments).WithWorkingDirectory(directory));
        Wait(process, timeout);
        if (process.Exited.IsCompleted) return new(process.Exited.Result, string.Join('\n', process.GetLines()));

        process.Kill(entireProcessTree: true);
        return new(None, process.GetText());
    }

    /// <summary>
    /// Waits for the exit or the timeout. Each poll counts for at most a few intervals, so that time in which the computer sleeps
    /// or the processes are suspended does not count.
    /// </summary>
    private static void Wait(TestProcess process, TimeSpan timeout)
    {
        var elapsed = TimeSpan.Zero;
        while (elapsed < timeout)
        {
            var watch = Stopwatch.StartNew();
            var hasExited = process.Exited.Wait(PollInterval);
            elapsed += watch.Elapsed < 5 * PollInterval ? watch.Elapsed : 5 * PollInterval;
            if (hasExited) break;
        }
    }
}
