using System.IO;
using System.Reflection;
using CliWrap;

namespace RxRaft.Samples;

/// <summary>Starts the running program again, as a child process.</summary>
internal static class ThisProgram
{
    /// <summary>Returns a command for the program's own executable, or for <c>dotnet</c> with its assembly.</summary>
    public static Command CreateCommand(Assembly program, Seq<string> arguments)
    {
        var executable = Environment.ProcessPath
            ?? throw new InvalidOperationException("The path of this process is unknown, so it cannot start child processes");
        var isDotnet = Path.GetFileNameWithoutExtension(executable).Equals("dotnet", StringComparison.OrdinalIgnoreCase);
        return new Command(executable)
            .WithArguments(isDotnet ? program.Location.Cons(arguments) : arguments)
            .WithValidation(CommandResultValidation.None);
    }
}
