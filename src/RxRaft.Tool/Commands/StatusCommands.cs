namespace RxRaft.Tool;

/// <summary>The commands that describe a running cluster, or the directory of a stopped node.</summary>
internal static class StatusCommands
{
    public static Command CreateStatus() => new Command("status", "Show the leader, and the health of all members.")
        .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
        {
            using var client = input.Connect();
            var status = await client.GetStatusAsync(cancellationToken);
            output.Print(status, StatusText.Format(status));
            return status.Leader is null ? ExitCode.Unavailable
                : StatusText.FindProblems(status).Any() ? ExitCode.Degraded : ExitCode.Success;
        });

    public static Command CreateMembers() => new Command("members", "List the voters and learners.")
        .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
        {
            using var client = input.Connect();
            var status = await client.GetStatusAsync(cancellationToken);
            output.Print(status.Members, StatusText.FormatMembers(status));
            return ExitCode.Success;
        });
}
