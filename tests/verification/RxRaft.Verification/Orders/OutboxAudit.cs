using System.Collections.Generic;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Verification;

/// <summary>Checks the sample while the mail server of one domain is dead, and after planned hand-overs.</summary>
internal static class OutboxAudit
{
    /// <summary>Two drains can follow each other, and each waits 5 s for the dead server.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(15);

    /// <param name="orders">The state of the cluster. No process has been killed so far.</param>
    /// <param name="metrics">The page /metrics of the leader, which has the wrong clock.</param>
    public static List<string> FindProblems(IReadOnlyList<ShopOrder> orders, string metrics, ShopProcesses shop)
    {
        var now = DateTimeOffset.UtcNow;
        var calls = shop.ReadMailCalls().Where(call => call.Domain != ShopProcesses.DeadDomain).ToList();
        var repeated = calls.Count - calls.Distinct().Count();
        var mails = shop.ReadMails().ToHashSet();
        var late = orders.Where(order => now - order.ChangedAt > MaxDelay && !mails.Contains((order.Id, order.Status))).ToList();
        var dead = late.Count(order => order.Email.EndsWith(ShopProcesses.DeadDomain, StringComparison.Ordinal));
        var age = ReadAlertedMetrics(metrics).DefaultIfEmpty().Min();
        Console.WriteLine(
            $"{calls.Count} calls of working mail servers, {repeated} repeated; late: {dead} orders of the dead one, {late.Count - dead} "
            + $"others; the alerts see an age of {age:F0} s");

        (bool IsFound, string Text)[] problems =
        [
            (repeated > 0, $"Planned hand-overs have repeated {repeated} calls"),
            (late.Count > dead, $"{late.Count - dead} mails for working servers are late"),
            (calls.Count == 0 || dead == 0, "The run proves nothing: it needs mails for both working and dead servers"),
            (!HasAlarm(metrics, "outbox_stuck"), "The dead mail server has raised no alarm"),
            (!HasAlarm(metrics, "wall_clock_disagrees"), "The wrong clock has raised no alarm"),
            (age < MaxDelay.TotalSeconds || age > (now - shop.StartedAt).TotalSeconds, $"The alerts see a wrong age: {age} s"),
        ];
        return [.. problems.Where(problem => problem.IsFound).Select(problem => problem.Text)];
    }

    private static bool HasAlarm(string metrics, string kind) => Read(metrics, "rxraft_alarm_active", $"\"{kind}\"") > 0;

    private static IEnumerable<double> ReadAlertedMetrics(string metrics)
    {
        var rules = File.ReadAllText(Path.Combine(SourceTree.Root, "samples", "RxRaft.Samples.Orders", "alerts.yml"));
        return Regex.Matches(rules, @"expr: .*\(job, (\w+)\) .* (\w+)\) >")
            .Select(rule => Read(metrics, name: rule.Groups[2].Value, label: $"{rule.Groups[1]}="));
    }

    /// <returns>0 if there is no such series.</returns>
    private static double Read(string metrics, string name, string label) =>
        Regex.Match(metrics, $@"^{name}\{{.*{label}.*\}} (\S+)", RegexOptions.Multiline) is { Success: true } series
            ? double.Parse(series.Groups[1].Value, CultureInfo.InvariantCulture)
            : 0;
}
