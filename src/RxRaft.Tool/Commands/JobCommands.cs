using System.CommandLine;
using System.Globalization;
using System.Net.Http;

namespace RxRaft.Tool;

/// <summary>The commands that show and manage the scheduled jobs of a running cluster.</summary>
internal static class JobCommands
{
    private const string Missing = "-";

    public static Command Create() => new Command("jobs", "List the scheduled jobs, or manage one of them.")
    {
        CreateHistory(),
        CreateChange("run", "Run a job now, also if it is paused.", HttpMethod.Put, "/run",
            name => $"'{name}' is due now. rxraft jobs history {name} shows how it ends."),
        CreateChange("pause", "Start no further attempts of a job. A running one continues.", HttpMethod.Put, "/pause",
            name => $"Paused '{name}'. Its occurrences are skipped until rxraft jobs resume {name}."),
        CreateChange("resume", "End the pause of a job.", HttpMethod.Delete, "/pause", name => $"'{name}' is no longer paused."),
        CreateSkip(),
        CreateChange("remove", "Remove a job that no process has any more, with its history.", HttpMethod.Delete, "",
            name => $"Removed '{name}'."),
    }.WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
    {
        using var client = input.Connect();
        var jobs = await client.ReadAsync<JobStatus[]>("jobs", cancellationToken);
        string[] headings = ["NAME", "SCHEDULE", "ZONE", "OCCURRENCE", "LAST COMPLETED", "STATE"];
        var rows = jobs.Select(job =>
            new[] { job.Name, job.Cron, job.TimeZone, Format(job.Occurrence), Format(job.LastCompleted), job.Describe() });
        output.Print(jobs, jobs is [] ? ["The cluster has no jobs."] : Output.FormatTable([headings, .. rows]));
        return ExitCode.Success;
    });

    private static Command CreateHistory()
    {
        var name = CreateName();
        return new Command("history", "Show how the latest occurrences of a job have ended, latest record first.") { name }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var job = await client.ReadAsync<JobStatus>(GetPath(input.GetRequiredValue(name)), cancellationToken);
                string[] headings = ["OCCURRENCE", "OUTCOME", "ATTEMPTS", "FIRST START", "LAST TOOK", "LAST PROCESS", "LAST FAILURE"];
                string[] open =
                [
                    Format(job.Occurrence), job.Describe(), $"{job.Attempts}", Format(job.StartedAt), Missing, job.Process ?? Missing,
                    job.Error ?? Missing,
                ];
                output.Print(job, Output.FormatTable([headings, open, .. job.History.Reverse().Select(Describe)]));
                return ExitCode.Success;
            });
    }

    private static Command CreateChange(string verb, string description, HttpMethod method, string suffix, Func<string, string> describe)
    {
        var name = CreateName();
        return new Command(verb, description) { name }.WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
        {
            using var client = input.Connect();
            var job = input.GetRequiredValue(name);
            await client.ChangeAsync(method, GetPath(job) + suffix, body: null, cancellationToken);
            output.Print(new { Job = job }, describe(job));
            return ExitCode.Success;
        });
    }

    /// <remarks>The time is required. Otherwise a repeated command, or one that comes a moment late, would skip a healthy run.</remarks>
    private static Command CreateSkip()
    {
        var name = CreateName();
        var time = DataCommands.CreateOptional("occurrence", "From rxraft jobs, such as 2027-03-01T03:00:00Z. The default zone is UTC.");
        return new Command("skip", "Skip the current or next occurrence of a job for good, and cancel its attempt.") { name, time }
            .WithConnectionOptions().WithAction(async (input, output, cancellationToken) =>
            {
                using var client = input.Connect();
                var job = input.GetRequiredValue(name);
                var text = input.GetValue(time);
                if (!DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at))
                {
                    var status = await client.ReadAsync<JobStatus>(GetPath(job), cancellationToken);
                    throw new ToolException(ExitCode.Usage,
                        $"Name the occurrence. The first that has not ended: rxraft jobs skip {job} {Format(status.Occurrence)}");
                }

                await client.ChangeAsync(HttpMethod.Put, $"{GetPath(job)}/skipped/{Format(at)}", body: null, cancellationToken);
                output.Print(new { Job = job, Occurrence = at }, $"'{job}' will not run the occurrence {Format(at)}.");
                return ExitCode.Success;
            });
    }

    private static Argument<string> CreateName() => new("job") { Description = "From the column NAME of rxraft jobs." };

    private static string GetPath(string job) => job.Trim('.') is ""
        ? throw new ToolException(ExitCode.Usage, $"'{job}' is not the name of a job: rxraft jobs lists them")
        : $"jobs/{Uri.EscapeDataString(job)}";

    private static string[] Describe(JobRecord record) =>
    [
        Format(record.Occurrence),
        record.Describe() + (record.IsManual ? $", manual run by {record.Author}" : "")
            + (record.Count > 1 ? $", {record.Count} occurrences up to {Format(record.LastOccurrence)}" : ""),
        $"{record.Attempts}", Format(record.StartedAt), record.Attempts > 0 ? Output.FormatSeconds(record.Duration.TotalSeconds) : Missing,
        record.Process ?? Missing, record.Error ?? Missing,
    ];

    /// <summary>One word, so that it can be copied into a command.</summary>
    private static string Format(DateTimeOffset? time) =>
        time is { } known ? known.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z" : Missing;
}
