using System.IO;
using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Architecture;

/// <summary>A clone works with later SDKs and runtimes, and the workflows stay strict.</summary>
public sealed class SdkTests
{
    [Fact]
    public void Later_SDKs_are_accepted() =>
        Assert.Contains("\"rollForward\": \"latestMajor\"", Repository.Read("global.json"), StringComparison.Ordinal);

    [Fact]
    public void Native_publish_of_the_sources_does_not_replace_the_binder_of_options() => Assert.Contains(
        "<EnableConfigurationBindingGenerator>false<", Repository.Read("src/RxRaft.Hosting/RxRaft.Hosting.csproj"));

    [Fact]
    public void Programs_start_on_later_runtimes()
    {
        var settings = File.ReadAllText(Path.ChangeExtension(typeof(SdkTests).Assembly.Location, "runtimeconfig.json"));

        Assert.Contains("\"rollForward\": \"Major\"", settings, StringComparison.Ordinal);
    }

    [Fact]
    public void No_project_is_strict_with_every_SDK() => Findings.None(
        from file in Repository.Files("*.csproj", "src", "tests", "samples").Concat(Repository.Files("Directory.*.props", "."))
        where Regex.IsMatch(file.Text, "<TreatWarningsAsErrors|<RestorePackagesWithLockFile|<RestoreLockedMode|>latest")
        select $"{file.Path}: name fixed versions, and leave warnings and lock files to Directory.Build.targets");

    [Theory]
    [InlineData("ci.yml")]
    [InlineData("nightly.yml")]
    [InlineData("release.yml")]
    [InlineData("site.yml")]
    public void Workflow_uses_the_pinned_SDK(string workflow)
    {
        var pinned = Regex.Match(Repository.Read("Directory.Build.targets"), "<PinnedSdkVersion>(.+)<").Groups[1].Value;

        Assert.Contains($"dotnet-version: {pinned} ", Repository.Read($".github/workflows/{workflow}"), StringComparison.Ordinal);
    }
}
