using System.Collections.Generic;
using System.Linq;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace RxRaft.Tool;

/// <summary>The dashboard and the alert rules use only what the sample exports. Prometheus would silently return nothing.</summary>
[Collection(MetricsCollection.Name)]
public sealed class MonitoringTests(MonitoringTests.Scrape scrape) : IClassFixture<MonitoringTests.Scrape>
{
    private const string Matcher = @"(\w+)(?:=~|!~|!=|=)""([^""]*)""", Grouping = @"\bby \(([^)]*)\)";

    [Fact]
    public void Dashboard_uses_only_exported_metrics_labels_and_values()
    {
        var dashboard = JsonNode.Parse(Read("dashboard.json").Replace("$job", "rxraft", StringComparison.Ordinal))!;
        var targets = dashboard["panels"]!.AsArray().SelectMany(panel => panel!["targets"]!.AsArray()).ToList();
        var variable = Regex.Match($"{dashboard["templating"]}", @"label_values\((\w+), (\w+)\)");

        Assert.NotEmpty(targets);
        Assert.All(targets, target => Assert.Empty(FindUnknownNames($"{target!["expr"]}", $"{target["legendFormat"]}")));
        Assert.Empty(FindUnknownNames($"sum by ({variable.Groups[2]}) ({variable.Groups[1]})", ""));
    }

    [Fact]
    public void Alerts_use_only_exported_metrics_labels_and_values()
    {
        var rules = Read("alerts.yml").Split("- alert:")[1..];

        Assert.NotEmpty(rules);
        Assert.All(rules, rule => Assert.Empty(FindUnknownNames(rule.Split("expr:")[1].Split("for:")[0], rule)));
    }

    [Fact]
    public void Each_selector_of_the_alerts_names_the_job_so_that_two_clusters_do_not_share_their_alerts()
    {
        var queries = Read("alerts.yml").Split("expr:")[1..].Select(rule => Regex.Replace(rule.Split("for:")[0], Grouping, ""));

        Assert.All(queries, query => Assert.DoesNotMatch(@"\b(rxraft_\w+|up)\b(?![=!]|\{job=""rxraft"")", query));
    }

    [Theory]
    [InlineData("rate(rxraft_elections[5m])", "", "rxraft_elections")]
    [InlineData("rxraft_term{rxraft_role=\"leader\"}", "", "rxraft_role=leader")]
    [InlineData("rxraft_role{rxraft_role=~\"leader|pre-candidate\"}", "", "rxraft_role=pre-candidate")]
    [InlineData("sum by (job, node) (rxraft_term)", "", "node")]
    [InlineData("sum by (job) (rxraft_term)", "{{ $labels.instance }}", "instance")]
    public void Check_finds_a_wrong_name(string query, string text, string name) => Assert.Equal([name], FindUnknownNames(query, text));

    private static string Read(string name) => File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "monitoring", name));

    private static IEnumerable<(string First, string Second)> Find(string text, string pattern) =>
        Regex.Matches(text, pattern, RegexOptions.Multiline).Select(match => (match.Groups[1].Value, match.Groups[2].Value));

    /// <summary>Checks a query, and the labels in its legend or summary. Every word that is not a function must be a metric.</summary>
    private List<string> FindUnknownNames(string query, string text)
    {
        var grouped = Find(query, Grouping).SelectMany(group => group.First.Split(", ")).ToList();
        var shown = Find(text, @"\{\{\s*(?:\$labels\.)?(\w+)").Select(label => label.First).ToList();
        var selectors = Find(Regex.Replace(query, $@"{Grouping}|\[.*?\]", ""), @"\b([a-z]\w*)\b(?!\s*\()(\{.*?\})?").ToList();
        Assert.NotEmpty(selectors);

        List<string> unknown = grouped.Count > 0 ? [.. shown.Except(grouped)] : [];
        foreach (var (metric, matchers) in selectors)
        {
            var labels = scrape.Labels[metric].ToList();
            if (labels.Count == 0) unknown.Add(metric);
            unknown.AddRange(grouped.Concat(shown).Except(labels.Select(label => label.Name)));
            foreach (var (name, values) in Find(matchers, Matcher))
                unknown.AddRange(values.Split('|').Where(value => !labels.Contains((name, value))).Select(value => $"{name}={value}"));
        }

        return unknown;
    }

    /// <summary>The metrics of a leader with TLS, after one command.</summary>
    public sealed class Scrape : IAsyncLifetime
    {
        /// <summary>The labels of each metric, with what Prometheus adds: job, instance and the metric up.</summary>
        public ILookup<string, (string Name, string Value)> Labels { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            await using var replicas = new Replicas();
            var tls = replicas.GetPath("tls");
            (await ToolRun.Run("certs", "--cluster", "flags", "--node-ids", "1,2,3", "--out", tls)).Succeeds();
            foreach (var id in replicas.Ids)
                await replicas.Start(id, $"Tls:CertificatePath={tls}/node-{id.Value}.pem", $"Tls:PrivateKeyPath={tls}/node-{id.Value}.key",
                    $"Tls:CertificateAuthorityPath={tls}/ca.pem");
            await replicas.WaitUntilHealthy(3);
            await replicas.SetFlag(replicas.Leader, "a");
            (await replicas.Http.PutAsync($"{replicas.GetUrl(replicas.Leader)}/raft/backup/progress/1", content: null)).Dispose();

            var job = Find(Read("prometheus.yml"), @"job_name: (\w+)").Single().First;
            var page = "";
            await WaitUntil(async () =>
            {
                page = await replicas.Http.GetStringAsync($"{replicas.GetUrl(replicas.Leader)}/metrics");
                return Regex.IsMatch(page, "^rxraft_state_room", RegexOptions.Multiline)
                    && Regex.IsMatch(page, "^rxraft_peer_round_trip", RegexOptions.Multiline);
            });
            Labels = Find($"up 1\n{page}", @"^(\w+)(.*)")
                .SelectMany(series => Find($"{series.Second} job=\"{job}\" instance=\"\"", Matcher).Select(label => (series.First, label)))
                .ToLookup(pair => pair.First, pair => pair.label);
        }

        public ValueTask DisposeAsync() => default;
    }
}
