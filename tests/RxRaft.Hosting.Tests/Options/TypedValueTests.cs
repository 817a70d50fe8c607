using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>A value as people type or save it means the same as a clean one, or is refused by name.</summary>
public sealed class TypedValueTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Theory]
    [InlineData("\"{0}\""), InlineData("'{0}'"), InlineData("{0}\r"), InlineData(" {0} "), InlineData("\"{0}\"\r")]
    public void Wrapping_of_an_env_file_changes_no_value(string form)
    {
        var options = Bind(Wrap(
            ("Cluster", "shop"), ("Id", "2"), ("Peers:2", "localhost:7002"), ("Join", "true"), ("RequestTimeout", "00:00:30"),
            ("ClockDriftBound", "0.1"), ("Limits:MaxStateBytes", "4096"), ("Tls:MinimumVersion", "tls13"),
            ("Tls:CertificatePath", "/tls/a b.pem"), ("Clients:web:Write:0", "locks")));
        var client = new RaftClientOptions();
        StrictOptionsBinder.Bind(TestOptions.CreateSection(Wrap(("Cluster", "shop"), ("Addresses:0", "db-1:7000"))), client);

        Assert.Empty(options.BindingProblems);
        Assert.Equal(("shop", 2UL, "localhost:7002", true), (options.Cluster, options.Id, options.Peers["2"], options.Join));
        Assert.Equal((30, 0.1), (options.RequestTimeout.TotalSeconds, options.Protocol.ClockDriftBound));
        Assert.Equal((4096, "locks"), (options.Protocol.Limits.MaxStateBytes, options.Clients["web"].Write.Single()));
        Assert.Equal((TlsVersion.Tls13, "/tls/a b.pem"), (options.Tls!.MinimumVersion, options.Tls.CertificatePath));
        Assert.Equal(("shop", "db-1:7000"), (client.Cluster, client.Addresses.Single()));

        IEnumerable<(string, string?)> Wrap(params (string Name, string Value)[] clean) =>
            clean.Select(option => (option.Name, (string?)form.Replace("{0}", option.Value, StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("0", 0), InlineData("0:0:30", 30), InlineData("00:30:00", 1_800), InlineData("00:00:01.5", 1.5)]
    [InlineData("23:59:59", 86_399), InlineData("1.00:00:00", 86_400)]
    public void Clear_duration_is_read(string text, double seconds) =>
        Assert.Equal(seconds, Bind(("StateCheckInterval", text)).Protocol.StateCheckInterval.TotalSeconds);

    [Theory]
    [InlineData("RequestTimeout", "00:30", "would mean hours and minutes: write hh:mm:ss")]
    [InlineData("RequestTimeout", "1 ", "would mean days")]
    [InlineData("RequestTimeout", "-1", "would mean days")]
    [InlineData("RequestTimeout", "30s", "is not a duration")]
    [InlineData("RequestTimeout", "", "is not a duration")]
    [InlineData("StateCheckInterval", "24:00:00", "first number would mean days")]
    [InlineData("MinElectionTimeout", "00:00:01:50", "first number would mean days")]
    [InlineData("Snapshots:CatchUpGracePeriod", "\"1:30\"", "would mean hours and minutes")]
    [InlineData("Limits:MaxStateBytes", "512MB", "write only digits")]
    [InlineData("Limits:MaxSessions", "1.000", "write only digits")]
    [InlineData("Storage:SegmentBytes", "4294967296", "out of range")]
    [InlineData("ClockDriftBound", "0,05", "write it with a point")]
    [InlineData("ClockDriftBound", "NaN", "is not a number")]
    [InlineData("HoldUpgrades", "yes", "write true or false")]
    [InlineData("Clients:web:IsOperator", "1", "write true or false")]
    [InlineData("Tls:MinimumVersion", "13", "write one of Tls12, Tls13")]
    [InlineData("Peers:2", "10.0.0.010:7000", "octal")]
    public void Unclear_value_is_refused_with_its_name_and_what_to_write(string name, string text, string remedy)
    {
        var problem = Assert.Single(Bind((name, text)).BindingProblems);

        Assert.StartsWith($"{name} is '", problem, StringComparison.Ordinal);
        Assert.Contains(remedy, problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Empty_variable_leaves_an_optional_value_out() =>
        Assert.Empty(FindProblems(("DataGeneration", ""), ("Limits:MaxStateBytes", "\"\""), ("Tls", ""), ("Clients", "")));

    [Theory]
    [InlineData(typeof(RaftOptions)), InlineData(typeof(ProtocolOptions)), InlineData(typeof(RaftClientOptions))]
    public void Each_option_with_a_number_a_duration_or_a_choice_has_a_rule(Type options)
    {
        var section = new CheckedSection();
        var names = ListValueOptions(options).ToList();

        foreach (var child in TestOptions.CreateSection(names.Select(name => (name, (string?)"?"))).GetChildren())
            section.AddOption(child, options, child.Key);

        Assert.Equal(names.Order(), section.Problems.Select(problem => problem.Split(" is '?', ")[0]).Order());
    }

    [Theory]
    [InlineData("\"/data\"", "quotes"), InlineData("'/data'", "quotes")]
    [InlineData("\"/data\"/1", "quotes"), InlineData("“/data”", "quotes")]
    [InlineData("/data\r", @"'/data\r', which has a control character"), InlineData("C:\temp", "control character")]
    [InlineData("/data ", "space"), InlineData(" /data", "space"), InlineData("/data # the volume", "comment")]
    [InlineData("~/data", "no shell"), InlineData("${HOME}/data", "no shell"), InlineData("/data/node-$ID/log", "no shell")]
    [InlineData("/data/$(POD_NAME)", "no shell"), InlineData("%APPDATA%/raft", "no shell"), InlineData("file:///data", "not a path")]
    public void Data_directory_that_would_be_another_one_is_refused(string path, string cause)
    {
        var problem = Assert.Single(FindProblems(("DataDirectory", path)));

        Assert.StartsWith("DataDirectory is '", problem, StringComparison.Ordinal);
        Assert.Contains(cause, problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data"), InlineData("../my data/"), InlineData("/home/o'neil/data"), InlineData("/mnt/c$/PROGRA~1"), InlineData("/100%/#1")]
    public void Unusual_data_directory_is_accepted(string path) => Assert.Empty(FindProblems(("DataDirectory", path)));

    [Theory]
    [InlineData("$ada"), InlineData("Project #2")]
    public void Full_path_may_lead_through_an_existing_directory_of_any_name(string name)
    {
        var parent = Directory.CreateDirectory(Path.Combine(folder, name)).FullName;

        Assert.Empty(FindProblems(("DataDirectory", Path.Combine(parent, "data"))));
    }

    [Fact]
    public void Refusal_says_where_an_earlier_start_has_put_the_data()
    {
        var literal = Directory.CreateDirectory(Path.Combine(folder, "data'")).FullName;

        var problem = Assert.Single(FindProblems(("DataDirectory", literal)));

        Assert.Contains($"may have put its files into '{literal}': first move them", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Directories_that_are_set_in_code_are_checked_too()
    {
        var options = Bind(TestOptions.Required) with { DataDirectory = "~/data", Journal = new() { Directory = "$HOME/journal" } };

        var names = HostingOptionsValidation.FindProblems(options).Select(problem => problem.Split(' ')[0]);

        Assert.Equal(["DataDirectory", "Journal:Directory"], names.ToArray());
    }

    private static IEnumerable<string> ListValueOptions(Type options) =>
        options.GetProperties().Where(option => option.CanWrite).SelectMany(option =>
            option.PropertyType.IsValueType ? [option.Name]
            : option.PropertyType.Namespace!.StartsWith("RxRaft", StringComparison.Ordinal)
                ? ListValueOptions(option.PropertyType).Select(name => $"{option.Name}:{name}")
            : []);

    private static RaftOptions Bind(params IEnumerable<(string Name, string? Value)> values)
    {
        var options = new RaftOptions();
        StrictOptionsBinder.Bind(TestOptions.CreateSection(values), options);
        return options;
    }

    private static string[] FindProblems(params (string, string?)[] values) =>
        TestOptions.Resolve(hostName: "", values).Match(_ => [], problems => problems.ToArray());
}
