using System.IO;

namespace RxRaft.Samples.KeyValue;

/// <summary>Entry point of the replicated key-value store for Redis clients.</summary>
internal static class Program
{
    /// <summary>
    /// Makes the thread that detects received data also process it, which is cheaper than waking another thread.
    /// .NET has no other switch for this, and reads the variable once, before the first socket is created.
    /// </summary>
    private const string InlineCompletionsVariable = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    private static int Main(string[] args)
    {
        Environment.SetEnvironmentVariable(InlineCompletionsVariable, "1");
        return Run(
            args, Environment.GetEnvironmentVariable(CommandLine.PasswordVariable), Environment.MachineName,
            Console.Out, Console.Error);
    }

    /// <returns>The exit code: 0 for success, 1 for a failure, 2 for invalid arguments.</returns>
    internal static int Run(string[] args, string? password, string hostName, TextWriter output, TextWriter errors) =>
        CommandLine.Parse(toSeq(args), Optional(password), hostName).Match(
            Left: problem => Print(errors, $"{problem}; use --help for a list of all options", exitCode: 2),
            Right: command => command switch
            {
                Command.Help(var text) => Print(output, text, exitCode: 0),
                Command.Cluster(var options) => ClusterProgram.Run(options, output, errors),
                Command.Node(var options) => NodeProgram.Run(options with { OperatorPassword = GetOperatorPassword() }, output, errors),
                Command.Probe(var options) => ProbeProgram.Run(options, output, errors),
            });

    private static Option<string> GetOperatorPassword() =>
        Environment.GetEnvironmentVariable(CommandLine.OperatorPasswordVariable) is { Length: > 0 } password ? password : None;

    private static int Print(TextWriter writer, string text, int exitCode)
    {
        writer.WriteLine(text);
        return exitCode;
    }
}
