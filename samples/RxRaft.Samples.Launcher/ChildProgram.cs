using System.Diagnostics;
using System.Reflection;
using System.Text;

namespace RxRaft.Samples.Launcher;

/// <summary>A sample with its arguments, which can be started as a <see cref="ChildProcess"/>.</summary>
/// <param name="Assembly">The assembly with the entry point.</param>
/// <param name="Arguments">The command line. Other users of the machine can see it, so pass secrets in <see cref="Variables"/>.</param>
public sealed record ChildProgram(Assembly Assembly, IEnumerable<string> Arguments)
{
    /// <summary>Changes of the environment. Null removes a variable.</summary>
    public IEnumerable<(string Name, string? Value)> Variables { get; init; } = [];

    /// <summary>Receives the lines of standard output and standard error, on any thread. Null: the child writes to our console.</summary>
    public Action<ProcessOutputLine>? OnLine { get; init; }

    /// <summary>Whether Linux and Windows kill the child when this process ends, in whatever way.</summary>
    /// <remarks>Without it, the child must watch its standard input, which ends with this process. It can then stop in order.</remarks>
    public bool IsKilledWithParent { get; init; }

    /// <summary>An <see cref="OnLine"/> that prints whole lines, so that those of several children do not mix.</summary>
    public static void Print(ProcessOutputLine line) => (line.StandardError ? Console.Error : Console.Out).WriteLine(line.Content);

    /// <summary>Starts a process. Each call starts another one.</summary>
    public ChildProcess Start()
    {
        var start = CreateCommand();
        start.RedirectStandardInput = true;
        foreach (var (name, value) in Variables) start.Environment[name] = value;
        if (OperatingSystem.IsLinux() || OperatingSystem.IsWindows()) start.KillOnParentExit = IsKilledWithParent;
        if (OnLine is not null)
        {
            start.RedirectStandardOutput = start.RedirectStandardError = true;
            start.StandardOutputEncoding = start.StandardErrorEncoding = Encoding.UTF8;
        }

        return new(start, OnLine);
    }

    /// <summary>Prefers the executable of this process, because <c>dotnet</c> need not be on the path.</summary>
    private ProcessStartInfo CreateCommand()
    {
        var executable = Environment.ProcessPath ?? "dotnet";
        var isDotnet = Path.GetFileNameWithoutExtension(executable).Equals("dotnet", StringComparison.OrdinalIgnoreCase);
        if (!isDotnet && Assembly == Assembly.GetEntryAssembly()) return new(executable, Arguments);

        return new(isDotnet ? executable : "dotnet", [Assembly.Location, .. Arguments]);
    }
}
