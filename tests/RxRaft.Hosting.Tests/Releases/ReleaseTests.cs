using System.Collections.Generic;
using System.IO;
using System.Linq;
using RxRaft.Testing;

namespace RxRaft.Hosting.Releases;

/// <summary>No ordinary change of a domain alters stored data in silence.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class ReleaseTests : IDisposable
{
    private static readonly Dictionary<string, Change> Changes = new[]
    {
        CommandChanges.All, MemberChanges.All, EnumChanges.All, UnionChanges.All, RuleChanges.All, ProtobufChanges.All,
    }.SelectMany(changes => changes).ToDictionary(change => change.Name);

    private readonly DirectoryInfo recordings = Directory.CreateTempSubdirectory("rxraft-releases-");

    public static TheoryData<string> Names => [.. Changes.Keys];

    public static MatrixTheoryData<string, bool> Rollouts => new(Changes.Keys, [true, false]);

    public void Dispose() => recordings.Delete(recursive: true);

    [Theory, MemberData(nameof(Rollouts))]
    public void Change_works_with_its_level_and_is_harmless_or_refused_without(string name, bool hasLevel)
    {
        var change = Changes[name];
        using var rollout = new Rollout(change);
        var release = hasLevel ? change.WithLevel : change.WithoutLevel;
        switch (hasLevel ? new Verdict.Harmless() : change.Verdict)
        {
            case Verdict.Harmless: rollout.ExpectSuccess(release); break;
            case Verdict.RefusedAtStart refusal: rollout.ExpectRefusalAtStart(release, refusal.Words); break;
            case Verdict.StoppedByReplay: rollout.ExpectStopByReplay(release); break;
            case Verdict.StoppedByComparison: rollout.ExpectStopByComparison(release); break;
            case Verdict.ReportedByComparison: rollout.ExpectAlarm(release); break;
            default: rollout.ExpectNoNotice(release); break;
        }
    }

    [Theory, MemberData(nameof(Names))]
    public void Upgrade_test_finds_a_missing_level_and_accepts_the_corrected_release(string name)
    {
        var change = Changes[name];
        foreach (var release in change.Before) release.RunUpgradeTest(recordings.FullName);

        if (change.PassesUpgradeTest) change.WithoutLevel.RunUpgradeTest(recordings.FullName);
        else Assert.Throws<PropertyViolationException>(() => change.WithoutLevel.RunUpgradeTest(recordings.FullName));
        change.WithLevel.RunUpgradeTest(recordings.FullName);
    }

    /// <summary>Otherwise a rollout would pass without ever using the new feature.</summary>
    [Fact]
    public void Each_release_with_a_level_adds_one_or_retires_the_earlier_ones() => Assert.All(
        Changes.Values, change => Assert.Equal(change.WithLevel.MinLevel ?? change.Before[^1].Level + 1, change.WithLevel.Level));
}
