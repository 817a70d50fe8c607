using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RxRaft.Testing;

/// <summary>What an operator sees: the alarms of all nodes, and the health checks of all processes.</summary>
/// <remarks>Health checks use the thread pool, which is slow to simulate. So they run only while a checker polls.</remarks>
internal sealed class Monitoring(Site site)
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(3), MaxAge = 2 * ProbeInterval;

    private readonly Dictionary<SwarmProcess, (TimeSpan At, HealthReport Report)> answers = [];
    private TimeSpan nextProbe;

    public bool HaveAllAnswered => site.Deployed.All(process => FindAnswer(process) is not null);

    /// <summary>Starts the checks if they are due, and returns the current alarms and the recent checks that were not healthy.</summary>
    public List<Report> Poll()
    {
        if (site.Cluster.ProtocolTime >= nextProbe)
        {
            nextProbe = site.Cluster.ProtocolTime + ProbeInterval;
            foreach (var process in site.Processes.Where(process => process is { IsServing: true, IsPaused: false })) Probe(process);
        }
        return [.. site.Deployed.Where(process => !process.IsPaused).SelectMany(GetReports)];
    }

    public string Describe() => Poll() is [_, ..] reports ? $"The reports are: {string.Join("; ", reports.DistinctBy(one => one.Name))}"
        : site.Deployed.Find(process => FindAnswer(process) is null) is { } silent ? $"{silent} answers no health check."
        : "All checks are healthy, and there is no alarm.";

    private void Probe(SwarmProcess process) => _ = process.CallAsync(async services =>
    {
        var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        answers[process] = (site.Cluster.ProtocolTime, report);
    });

    private HealthReport? FindAnswer(SwarmProcess process) =>
        answers.TryGetValue(process, out var answer) && site.Cluster.ProtocolTime - answer.At <= MaxAge ? answer.Report : null;

    private IEnumerable<Report> GetReports(SwarmProcess process)
    {
        foreach (var alarm in process.Alarms) yield return new(process, $"{alarm.Kind}", alarm.Message, IsAlarm: true);
        foreach (var (name, check) in FindAnswer(process)?.Entries.Where(entry => entry.Value.Status != HealthStatus.Healthy) ?? [])
            yield return new(process, name, $"{check.Status}, {check.Description}", IsAlarm: false);
    }
}

/// <summary>An alarm, or a health check that is not healthy.</summary>
internal sealed record Report(SwarmProcess Source, string Name, string Message, bool IsAlarm)
{
    /// <summary>Only at the start of a word: a report about a clock says nothing about a lock.</summary>
    public bool Mentions(string subject) =>
        Regex.IsMatch($"{Name} {Message}", $@"(?<!\w){Regex.Escape(subject)}", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);

    public override string ToString() => $"{Name} at {Source} ({Message})";
}
