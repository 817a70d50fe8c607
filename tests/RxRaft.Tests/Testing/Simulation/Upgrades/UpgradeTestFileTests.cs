using System.Collections.Immutable;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>When recordings are written, and what they contain.</summary>
public sealed class UpgradeTestFileTests : RecordingTestBase
{
    /// <summary>Only these tests have it, because all tests share the environment variable.</summary>
    private const string Name = "requested";

    private static readonly JsonSerializerOptions OtherLayout = new() { WriteIndented = true, NewLine = "\r\n", IndentCharacter = '\t' };

    [Fact]
    public void Missing_file_fails_with_the_way_to_write_it()
    {
        Assert.Contains("dotnet test -e RXRAFT_RECORD=requested.level-1", GetFailure(request: null, new() { GivenName = Name }));
        Assert.Empty(Directory.GetFiles(Folder));
    }

    [Fact]
    public void Request_writes_each_file_that_it_names()
    {
        Run("other.level-1, requested.level-1, requested.level-2", new() { GivenName = Name, Levels = (1, 2) });

        Assert.Equal([GetPath(1, Name), GetPath(2, Name)], Directory.GetFiles(Folder).Order());
    }

    [Fact]
    public void Request_replaces_the_file_that_it_names()
    {
        Run("requested.level-1", new() { GivenName = Name });

        Run("requested.level-1", new() { GivenName = Name, Result = 1 });

        Run(request: null, new() { GivenName = Name, Result = 1 });
    }

    [Theory]
    [InlineData("requested.level-2")]
    [InlineData("main.level-1")]
    [InlineData("1")]
    public void Request_for_another_file_does_not_replace_a_released_level(string request)
    {
        Run("requested.level-1", new() { GivenName = Name });

        Assert.Contains("result is 1", GetFailure(request, new() { GivenName = Name, Result = 1, Levels = (1, 2) }));
    }

    [Fact]
    public void Request_does_not_replace_a_level_that_has_a_successor()
    {
        Run("requested.level-1, requested.level-2", new() { GivenName = Name, Levels = (1, 2) });

        var failure = GetFailure("requested.level-1", new() { GivenName = Name, Result = 1, Levels = (1, 2) });

        Assert.Contains("level 1 is probably released", failure);
    }

    [Fact]
    public void Relative_directory_is_in_the_project()
    {
        var failure = Assert.Throws<PropertyViolationException>(() => UpgradeTest.Run(Pay(new()), "absent"));

        Assert.Contains(Path.Combine(SourceTree.Root, "tests", "RxRaft.Tests", "absent", "main.level-1.json"), failure.Message);
    }

    [Fact]
    public void Recording_above_the_highest_level_is_reported()
    {
        Release(Pay(new() { Levels = (1, 2) }));

        AssertUnsafe(Pay(new()), "main.level-2.json exists, but MaxFeatureLevel is 1");
    }

    [Fact]
    public void Damaged_file_is_reported()
    {
        File.WriteAllText(GetPath(1), "<<<<<<< HEAD");

        AssertUnsafe(Pay(new()), "main.level-1.json is not a recording");
    }

    [Fact]
    public void File_of_a_newer_release_is_reported_with_both_releases()
    {
        File.WriteAllText(GetPath(1), """{ "libraryLevel": 9, "levelRelease": "9.1.0" }""");

        AssertUnsafe(Pay(new()), "main.level-1.json needs RxRaft 9.1.0 or later: it has library level 9, but this program has RxRaft 0.");
    }

    [Fact]
    public void Reformatted_file_passes()
    {
        var workload = Define(new Shelf([], []), new Store("ä + \"b\"\n😀", 1.10m), new Store("", 2));
        Release(workload);
        var reformatted = JsonSerializer.Serialize(JsonElement.Parse(File.ReadAllText(GetPath(1))), OtherLayout);

        File.WriteAllText(GetPath(1), reformatted, new UTF8Encoding(encoderShouldEmitUTF8Identifier: true));

        Assert.Equal(30, UpgradeTest.Run(workload, Folder).CommandCount);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public void File_does_not_depend_on_the_order_of_hash_collections()
    {
        var texts = Enumerable.Range(1, 2).Select(seed =>
        {
            Label.Seed = seed;
            File.Delete(GetPath(1));
            Release(Define(new Shelf([], []), [.. Enumerable.Range(0, 20).Select(number => new Store($"item {number}", number))]));
            return File.ReadAllText(GetPath(1));
        }).ToList();

        Assert.Equal(texts[0], texts[1]);
    }

    [Fact]
    public void Line_shows_a_command_with_its_time_its_result_and_its_changes()
    {
        Release(Define(new Shelf([], []), new Store("tea", 1.10m)));

        Assert.Matches(
            """^ +{"index":11,"term":2,"elapsed":"[\d:.]+","time":"2025-[^"]+Z","command":{"store":{"Name":"tea","Price":1.10}},"result":"""
                + """{"store":1},"changes":{"state.Labels\[0]":{"Text":"tea"},"state.Boxes.tea":{.*}},"digest":"\w{16}"},$""",
            File.ReadLines(GetPath(1)).First(line => line.Contains("\"index\"", StringComparison.Ordinal)));
    }

    private string GetFailure(string? request, Wallet wallet) =>
        Assert.Throws<PropertyViolationException>(() => Run(request, wallet)).Message;

    private void Run(string? request, Wallet wallet)
    {
        Environment.SetEnvironmentVariable("RXRAFT_RECORD", request);
        try
        {
            UpgradeTest.Run(Pay(wallet), Folder, commandCount: 5);
        }
        finally
        {
            Environment.SetEnvironmentVariable("RXRAFT_RECORD", null);
        }
    }

    /// <summary>Its hash code depends on a seed, as that of a string depends on its process.</summary>
    private sealed record Label(string Text)
    {
        public static int Seed { get; set; }

        public override int GetHashCode() => HashCode.Combine(Seed, Text);
    }

    [JsonDerivedType(typeof(Crate), "crate")]
    private abstract record Box;

    private sealed record Crate(ImmutableDictionary<Label, decimal> Prices) : Box;

    private sealed record Shelf(ImmutableHashSet<Label> Labels, ImmutableDictionary<string, Box> Boxes);

    [RaftCommand("store")]
    private sealed record Store(string Name, decimal Price) : ICommand<Shelf, int>
    {
        public (Shelf, int) Apply(Shelf shelf, ApplyContext context)
        {
            var labels = shelf.Labels.Add(new(Name));
            var crate = new Crate(labels.ToImmutableDictionary(label => label, _ => Price));
            return (new(labels, shelf.Boxes.SetItem(Name, crate)), labels.Count);
        }
    }
}
