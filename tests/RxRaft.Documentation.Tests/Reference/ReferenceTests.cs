using System.Diagnostics.Metrics;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RxRaft.Coordination;
using RxRaft.Hosting;

namespace RxRaft.Documentation;

/// <summary>Generates the pages in src/docs/reference from the code. With <c>RXRAFT_ACCEPT=1</c> these tests write them.</summary>
public sealed class ReferenceTests
{
    private const string Marker = "<!-- ReferenceTests generates the rest of this page from the code. -->";

    [Fact]
    public void Options_are_those_of_the_code()
    {
        AssertPage("options", DescribeOptions(new RaftOptions(), prefix: ""));
        AssertPage("client-options", DescribeOptions(new RaftClientOptions(), prefix: ""));
    }

    [Fact]
    public void Alarms_are_those_of_the_code() => AssertPage(
        "alarms",
        typeof(AlarmKind).GetFields().Concat(typeof(WorkerAlarms).GetFields())
            .OrderBy(kind => kind.Name, StringComparer.Ordinal).SelectMany(DescribeAlarm));

    [Fact]
    public async Task Metrics_are_those_of_a_running_node()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Services.AddRaft(_ => { }).AddLocks().AddWorkers();
        using var host = builder.Build();
        await host.StartAsync();
        var (instruments, tags) = (new List<Instrument>(), new List<(Instrument Instrument, string Name, object? Value)>());
        var scope = host.Services.GetRequiredService<IMeterFactory>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == scope) instruments.Add(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, _, measured, _) =>
            tags.AddRange(measured.ToArray().Select(tag => (instrument, tag.Key, tag.Value))));

        listener.Start();
        foreach (var instrument in instruments) listener.EnableMeasurementEvents(instrument);
        listener.RecordObservableInstruments();

        AssertPage("metrics", instruments.OrderBy(instrument => instrument.Name, StringComparer.Ordinal).SelectMany(Describe));

        string[] Describe(Instrument instrument) =>
        [
            $"## {instrument.Name}",
            $"{instrument.GetType().Name.Replace("Observable", "").Split('`')[0]}, in `{instrument.Unit}`. {instrument.Description}.",
            .. tags.Where(tag => tag.Instrument == instrument && tag.Name is not ("rxraft.state_machine" or "rxraft.query.name"))
                .GroupBy(tag => tag.Name, tag => $"`{tag.Value}`")
                .Select(values => $"The attribute `{values.Key}` is one of {string.Join(", ", values)}."),
        ];
    }

    private static IEnumerable<string> DescribeOptions(object defaults, string prefix) => defaults.GetType().GetProperties()
        .Where(option => option.CanWrite || !option.PropertyType.IsValueType)       // collections are filled, not set
        .Where(option => !option.PropertyType.Name.StartsWith("X509Certificate", StringComparison.Ordinal))       // only for code
        .OrderBy(IsSection).ThenBy(option => option.DeclaringType != defaults.GetType()).ThenBy(option => option.MetadataToken)
        .SelectMany(option => DescribeOption(option, option.GetValue(defaults), prefix));

    private static IEnumerable<string> DescribeOption(PropertyInfo option, object? value, string prefix)
    {
        if (value is ProtocolOptions) return DescribeOptions(value, prefix);       // they have no section of their own

        var heading = $"{(prefix == "" ? "##" : "###")} {prefix}{option.Name}";
        string[] text = [Docstrings.Read(option, "summary"), Docstrings.Read(option, "remarks")];
        if (IsSection(option))
            return [heading, .. text, .. DescribeOptions(value ?? Activator.CreateInstance(option.PropertyType)!, $"{option.Name}:")];

        return [heading, value is ValueType ? FormattableString.Invariant($"Default: `{value}`") : "", .. text];
    }

    private static bool IsSection(PropertyInfo option) =>
        option.PropertyType.IsClass && option.PropertyType.Namespace!.StartsWith("RxRaft", StringComparison.Ordinal);

    private static string[] DescribeAlarm(FieldInfo kind)
    {
        var name = kind.Name;
        var remedy = Docstrings.Read(kind, "remarks");
        Assert.True(remedy != "", $"The remarks of AlarmKind.{name} must say what to do");
        var links = from page in Page.All
                    where page.Path.Split('/') is ["src", "docs", "guides" or "operations" or "concepts", _]
                    where page.Text.Contains($"`{name}`", StringComparison.Ordinal)
                    select $"[{page.Title}](..{page.Path["src/docs".Length..]})";
        var seeAlso = links.Any() ? $"See also: {string.Join("; ", links)}." : "";
        return [$"## {name}", Docstrings.Read(kind, "summary"), $"**What to do:** {remedy}", seeAlso];
    }

    private static void AssertPage(string name, IEnumerable<string> paragraphs)
    {
        var path = Path.Combine(Page.Root, "src", "docs", "reference", $"{name}.md");
        var introduction = File.ReadAllText(path).Split(Marker)[0];
        var expected = $"{introduction}{Marker}\n\n{string.Join("\n\n", paragraphs.Where(paragraph => paragraph != ""))}\n";
        TestSupport.SourceTree.UpdateIfAccepted(path, expected);

        Assert.True(File.ReadAllText(path) == expected, $"{name}.md differs from the code: run this test with RXRAFT_ACCEPT=1");
    }
}
