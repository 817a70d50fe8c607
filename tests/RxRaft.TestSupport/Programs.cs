using System.Collections.Generic;
using System.Threading.Tasks;
using CliWrap;

namespace RxRaft.TestSupport;

/// <summary>Describes programs for <see cref="TestProcess"/>, and runs those that end by themselves.</summary>
public static class Programs
{
    /// <summary>The exit code of a killed process: 128 + SIGKILL, or what .NET passes to Windows.</summary>
    public static int KilledExitCode => OperatingSystem.IsWindows() ? -1 : 137;

    public static Command Create(string program, params IEnumerable<string> arguments) => Cli.Wrap(program).WithArguments(arguments);

    /// <summary>The same <c>dotnet</c> that runs the tests. The first argument is an assembly or a command of the SDK.</summary>
    public static Command Dotnet(params IEnumerable<string> arguments) =>
        Create(Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet", arguments);

    /// <summary>Runs a program to its end, and returns its standard output.</summary>
    /// <param name="package">The Debian package with the program, which the error names if the program is missing.</param>
    /// <exception cref="InvalidOperationException">The program is missing, or its exit code is not 0.</exception>
    public static async Task<string> RunAsync(this Command command, string? package = null)
    {
        using var process = new TestProcess(command, package);
        process.CloseInput();
        var exitCode = await process.Exited.ConfigureAwait(false);
        if (exitCode != 0) throw new InvalidOperationException($"{command} exited with {exitCode}:\n{process.GetText()}");

        List<string> output = [];
        while (await process.ReadLineAsync().ConfigureAwait(false) is { } line) output.Add(line);
        return string.Join('\n', output);
    }
}
