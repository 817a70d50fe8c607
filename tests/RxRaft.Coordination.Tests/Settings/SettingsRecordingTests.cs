using System.Collections.Immutable;
using System.Linq;

namespace RxRaft.Coordination;

/// <summary>Logs of earlier releases must give the same values and history. So a changed rule or stored type needs a level.</summary>
public sealed class SettingsRecordingTests
{
    /// <summary>Sections with their children, keys that differ in their case, a replaced list, and two keys that are refused.</summary>
    private static readonly string[] Keys =
        ["Limits", "Limits:Max", "LIMITS:max", "Limits:List:0", "Limits:List:$replace", "Mail", "Mail:Host", "Other", "Raft:Id", "a::é"];

    private static readonly string?[] Values = ["1", "2", "true", "", "Grüße", null];

    public static TheoryData<string> Releases => [.. StoredReleases.RecordedVersions];

    [Theory]
    [MemberData(nameof(Releases))]
    public void Settings_follow_the_rules_of_the_release(string version)
    {
        var workload = new Workload<SettingsState>(new SettingsStateMachine(), Generate)
        {
            CheckDeterminism = StoredReleases.IsRecording,
        };

        // There are enough changes for the history to forget its oldest.
        var result = StoredReleases.UseRecordings(version, folder => UpgradeTest.Run(workload, folder, commandCount: 320));

        Assert.Empty(result.UntestedCommands);
        Assert.True(result.State.Revision > result.State.History.Count);
    }

    private static SettingsCommand Generate(SeededRandom random, int number, SettingsState state)
    {
        var key = Keys[random.NextInt(Keys.Length)];
        var recent = state.Revision + 1 - random.NextInt(5);
        var writes = Enumerable.Range(0, 1 + random.NextInt(3)).Select(_ => CreateSetting(random)).ToImmutableList();
        var change = new SettingsCommand.Change([], writes, $"author {number}");
        return random.NextInt(20) switch
        {
            < 10 => change,
            < 12 => change with { Conditions = [new(key, state.Values.TryGetValue(key, out var value) ? value : null)] },
            < 13 => change with { Conditions = [CreateSetting(random)] },
            < 15 => change with { CheckedRevision = recent },
            < 18 => new SettingsCommand.Undo(recent, "operator"),
            _ => new SettingsCommand.Reject(recent, new($"process {number}", "Limits", key, IsCausedByChange: random.NextBool(0.5))),
        };
    }

    private static Setting CreateSetting(SeededRandom random) =>
        new(Keys[random.NextInt(Keys.Length)], Values[random.NextInt(Values.Length)]);
}
