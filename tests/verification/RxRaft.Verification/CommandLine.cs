using System.IO;

namespace RxRaft.Verification;

/// <summary>The subcommands of the program.</summary>
internal static class CommandLine
{
    /// <summary>Starts this program in the root of the repository.</summary>
    public const string Invocation = "dotnet run -c Release --project tests/verification/RxRaft.Verification --";

    private static readonly Cli.RootCommand Root = new("Verifies RxRaft in ways that take too long for its tests.")
    {
        CheckCommand.Create(),
        SwarmCommand.Create(),
        Network.NetworkCommand.Create(),
        Application.SystemCommand.Create(),
        Mistakes.MistakesCommand.Create(),
        Workers.WorkersCommand.Create(),
        Workers.SingletonsCommand.Create(),
        DeployCommand.Create(),
        OrdersCommand.Create(),
        DrillsCommand.Create(),
        NativeCommand.Create(),
        FuzzCommand.Create(),
        DefectsCommand.Create(),
    };

    /// <returns>The parsed command line, or its first error in one line.</returns>
    public static Either<string, Cli.ParseResult> Parse(params string[] args)
    {
        var input = Root.Parse(args, new() { ResponseFileTokenReplacer = null });
        return input.Errors.Count > 0 ? CommandOptions.DescribeError(input) : input;
    }

    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static int Run(string[] args, TextWriter output, TextWriter errors) => Parse(args).Match(
        input => input.Invoke(new() { Output = output, Error = errors, EnableDefaultExceptionHandler = false }),
        error => Reject(error, errors));

    /// <summary>Reports an invalid command line.</summary>
    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static int Reject(string error, TextWriter errors)
    {
        errors.WriteLine(error);
        return ExitCode.InvalidArguments;
    }
}
