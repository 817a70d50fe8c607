using System.CommandLine;

namespace RxRaft.Tool;

/// <summary>The command that checks a backup, and says which points of a continuous one can be restored.</summary>
internal static class VerifyCommand
{
    public static Command Create()
    {
        var file = new Argument<string>("file") { Description = "A backup file, or the directory of a continuous backup." };
        return new Command("verify", "Check all bytes of a backup, and show what can be restored.") { file }
            .WithAction((input, output, cancellationToken) =>
            {
                var path = BackupCommands.RequireBackup(input.GetRequiredValue(file));
                if (Directory.Exists(path)) return VerifyDirectory(path, output, cancellationToken);

                var info = BackupFile.Verify(path, output.TrackBytes("Checking", new FileInfo(path).Length), cancellationToken);
                output.Print(info, $"{path} is intact: {BackupCommands.Describe(info)}");
                return ExitCode.Success;
            });
    }

    /// <summary>Returns a line for what lies between two ranges; null if they overlap.</summary>
    public static string? DescribeBreak(BackupRange before, BackupRange after) =>
        before.ClusterIdentity != after.ClusterIdentity ? "The cluster was restored or re-created here."
        : after.FirstIndex > before.LastIndex
            ? $"Gap: nothing between the entries {before.LastIndex} and {after.FirstIndex} can be restored."
        : null;

    private static ExitCode VerifyDirectory(string path, Output output, CancellationToken cancellationToken)
    {
        var (ranges, problems) = BackupSurvey.Of(BackupDirectory.Open(path), BackupCommands.TrackReading(output, cancellationToken));
        var lines = ranges.SelectMany((range, i) => new[] { i == 0 ? null : DescribeBreak(ranges[i - 1], range), $"{range}." });
        var messages = problems.ConvertAll(problem => problem.Message);
        output.Print(
            new { Ranges = ranges, Problems = messages },
            [.. lines.OfType<string>(), .. problems is [] ? ["All files are intact."] : messages]);
        return problems is [] ? ExitCode.Success : problems.Max(problem => ExitCodes.Find(problem)!.Value);
    }
}
