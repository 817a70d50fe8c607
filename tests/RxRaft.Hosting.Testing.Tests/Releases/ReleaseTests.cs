using System.Collections.Generic;
using System.IO;
using System.Linq;
using RxRaft.Testing;

namespace RxRaft.Hosting.Releases;

/// <summary>No ordinary change of a domain alters stored data in silence.</summary>
public sealed class ReleaseTests : IDisposable
{
    private static readonly Dictionary<string, Change> Changes = new[]
    {
        CommandChanges.All, MemberChanges.All, EnumChanges.All, UnionChanges.All, RuleChanges.All, ProtobufChanges.All,
    }.SelectMany(changes => changes).ToDictionary(change => change.Name);

    /// <summary>The first change with each verdict.</summary>
    private static readonly string[] Sample =
        [.. Changes.Values.DistinctBy(change => change.Verdict.GetType()).Select(change => change.Name)];

    private readonly DirectoryInfo recordings = Directory.CreateTempSubdirectory("rxraft-releases-");

    public static TheoryData<string> SampleOfChanges => [.. Sample];

    public static TheoryData<string> OtherChanges => [.. Changes.Keys.Except(Sample)];

    public static TheoryData<string, bool> SampleOfRollouts => WithAndWithoutLevel(Sample);

    public static TheoryData<string, bool> OtherRollouts => WithAndWithoutLevel(Changes.Keys.Except(Sample));

    public void Dispose() => recordings.Delete(recursive: true);

    [Theory, MemberData(nameof(SampleOfRollouts))]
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

    [Theory, MemberData(nameof(OtherRollouts)), Trait(Category.Name, Category.Slow)]
    public void Every_other_change_does_so_too(string name, bool hasLevel) =>
        Change_works_with_its_level_and_is_harmless_or_refused_without(name, hasLevel);

    [Theory, MemberData(nameof(SampleOfChanges))]
    public void Upgrade_test_finds_a_missing_level_and_accepts_the_corrected_release(string name)
    {
        var change = Changes[name];
        foreach (var release in change.Before) release.RunUpgradeTest(recordings.FullName);

        if (change.PassesUpgradeTest) change.WithoutLevel.RunUpgradeTest(recordings.FullName);
        else Assert.Throws<PropertyViolationException>(() => change.WithoutLevel.RunUpgradeTest(recordings.FullName));
        change.WithLevel.RunUpgradeTest(recordings.FullName);
    }

    [Theory, MemberData(nameof(OtherChanges)), Trait(Category.Name, Category.Slow)]
    public void Upgrade_test_does_so_for_every_other_change(string name) =>
        Upgrade_test_finds_a_missing_level_and_accepts_the_corrected_release(name);

    /// <summary>Otherwise a rollout would pass without ever using the new feature.</summary>
    [Fact]
    public void Each_release_with_a_level_adds_one_or_retires_the_earlier_ones() => Assert.All(
        Changes.Values, change => Assert.Equal(change.WithLevel.MinLevel ?? change.Before[^1].Level + 1, change.WithLevel.Level));

    private static TheoryData<string, bool> WithAndWithoutLevel(IEnumerable<string> names)
    {
        var data = new TheoryData<string, bool>();
        foreach (var name in names)
        {
            data.Add(name, true);
            data.Add(name, false);
        }

        return data;
    }
}
