using System.CommandLine;
using System.CommandLine.Help;

namespace RxRaft.Tool;

/// <summary>Lists the commands, and turns each failure into one line and an exit code.</summary>
internal static class Program
{
    private static Task<int> Main(string[] args) => RunAsync(args, Console.Out, Console.Error);

    /// <returns>An <see cref="ExitCode"/>.</returns>
    public static async Task<int> RunAsync(
        string[] args, TextWriter output, TextWriter errors, CancellationToken cancellationToken = default)
    {
        var root = new Command("rxraft", "Operates a cluster of RxRaft nodes.\n\n" + ExitCodes.Help)
        {
            StatusCommands.CreateStatus(),
            StatusCommands.CreateMembers(),
            ChangeCommands.CreateAdd(),
            ChangeCommands.CreateRemove(),
            ChangeCommands.CreateReplace(),
            DashboardCommand.Create(),
            CanStopCommand.Create(),
            CanStopCommand.CreateForRollout(),
            ChangeCommands.CreateTransfer(),
            SnapshotCommand.Create(),
            EraseCommand.Create(),
            BackupCommands.CreateBackup(),
            VerifyCommand.Create(),
            RecoveryCommands.CreateRestore(),
            ChangeCommands.CreateConfirm(),
            ChangeCommands.CreateStartOutbox(), ChangeCommands.CreateFinishUpgrade(), ChangeCommands.CreateAdmit(),
            RecoveryCommands.CreateRecover(),
            LogCommand.Create(),
            ReplayCommand.Create(),
            ChangeCommands.CreateBootstrap(),
            CertsCommand.Create(),
            DataCommands.CreateTables(), DataCommands.CreateRevoke(), SettingsCommands.Create(), DataCommands.CreateState(),
            ReadCommands.CreateQuery(), ReadCommands.CreateFeed(),
            JobCommands.Create(),
            new Option<bool>(Output.JsonOption) { Description = "Print JSON instead of text.", Recursive = true },
            new HelpOption("--help", "-h"),
            new VersionOption(),
        };
        try
        {
            args = TypedArguments.RemoveLineEnd(args);
            if (Array.IndexOf(args, "") is >= 0 and var empty)              // usually a variable that is not set
                throw new ToolException(ExitCode.Usage, $"The value after '{args.ElementAtOrDefault(empty - 1) ?? root.Name}' is empty");

            var input = root.Parse(args is [] ? ["--help"] : args, new() { ResponseFileTokenReplacer = null });
            if (input.Errors.Count > 0) throw new ToolException(ExitCode.Usage, DescribeErrors(input, root));

            TypedArguments.RequireLiteralPaths(input);
            return await input.InvokeAsync(
                new() { Output = output, Error = errors, EnableDefaultExceptionHandler = false }, cancellationToken);
        }
        catch (Exception failure) when (ExitCodes.Find(failure) is { } code)
        {
            var message = code == ExitCode.Interrupted ? "Interrupted: a request that was sent may still take effect" : failure.Message;
            await errors.WriteLineAsync($"rxraft: {Output.ToOneLine(message.Split(" (Parameter '")[0])}", CancellationToken.None);
            return (int)code;
        }
    }

    private static string DescribeErrors(ParseResult input, Command root)
    {
        var command = input.CommandResult.Command;
        var parent = command.Parents.FirstOrDefault(other => other != root) is { } group ? group.Name + " " : "";
        var problem = input.UnmatchedTokens is [var token, ..] ? $"'{token}' is unknown here" : input.Errors[0].Message.TrimEnd('.');
        return $"{problem}: see rxraft {parent}{(command == root ? "" : command.Name + " ")}--help";
    }
}
