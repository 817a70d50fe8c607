using System.CommandLine;

namespace RxRaft.Tool;

/// <summary>The commands that describe a running cluster, or the directory of a stopped node.</summary>
internal static class StatusCommands
{
    public static Command CreateStatus() => Create("status", "Show the leader and the health of all members, or check a data directory.",
        (answers, output) =>
        {
            var status = answers.Best;
            output.Print(answers.ToJson(), [.. StatusText.Format(status), .. answers.DescribeDisagreement()]);
            return status.Leader is null ? ExitCode.Unavailable
                : answers.AreOfSeveralClusters || StatusText.FindProblems(status).Any() ? ExitCode.Degraded
                : status.FailureTolerance < status.MaxFailureTolerance ? ExitCode.Degraded
                : ExitCode.Success;
        },
        (report, output) => output.Print(report, DirectoryText.Format(report)));

    public static Command CreateMembers() => Create("members", "List the voters and learners.",
        (answers, output) =>
        {
            output.Print(answers.Best.Members, [.. StatusText.FormatMembers(answers.Best), .. answers.DescribeDisagreement()]);
            return ExitCode.Success;
        },
        (report, output) => output.Print(report.Members, DirectoryText.FormatMembers(report)));

    /// <summary>Prints what can be read from a directory, and then fails if it is damaged.</summary>
    public static ExitCode Inspect(
        string directory, Output output, Action<DataDirectoryContents> print, CancellationToken cancellationToken)
    {
        var contents = DataDirectory.Inspect(directory, output.TrackBytes("Reading"), cancellationToken);
        print(contents);
        return contents.Report.Damage is { } damage
            ? throw new ToolException(ExitCode.Damaged, $"{damage.Message.TrimEnd('.')}. {DescribeRemedy(damage)}")
            : ExitCode.Success;
    }

    private static string DescribeRemedy(StorageDamage damage) => StorageFileNames.ParseSnapshotNumber(Path.GetFileName(damage.File)).IsSome
        ? "If the other members have a quorum, start this node: it gets the leader's snapshot. If it does not start, replace it "
            + "(rxraft replace). Without a quorum, recover from another node, or restore a backup"
        : "Replace this node (rxraft replace), or restore a backup";

    private static Command Create(
        string name, string description, Func<NodeAnswers, Output, ExitCode> printRunning,
        Action<DataDirectoryReport, Output> printStopped)
    {
        var data = CommandExtensions.CreateDataOption();
        return new Command(name, description) { data }.WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
        {
            if (input.GetDirectory(data) is { } directory)
                return Inspect(directory, output, contents => printStopped(contents.Report, output), cancellationToken);

            using var client = input.Connect();
            return printRunning(await client.AskAllAsync(cancellationToken), output);
        });
    }
}
