using System.Collections.Generic;
using System.Linq;
using RxRaft.Testing;
using SettingValues = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace RxRaft.Hosting;

/// <summary>Random changes, whose values are their revisions. A process rejects those that are marked, and skips some states.</summary>
public sealed class AcceptedSettingsTests
{
    private const string Mark = "!";

    [Fact]
    public void Values_never_go_back_and_a_starting_process_gets_those_of_a_running_one()
    {
        foreach (var seed in Enumerable.Range(1, 200))
        {
            var random = new SeededRandom((ulong)seed);
            var (state, running) = (SettingsState.Empty, new AcceptedSettings(0, SettingsState.Empty.Values, []));
            for (var revision = 1; revision <= 60; revision++)
            {
                var writes = Enumerable.Range(0, 1 + random.NextInt(2))
                    .Select(_ => new Setting(
                        $"S{random.NextInt(4)}:K{random.NextInt(2)}", random.NextBool(0.15) ? $"{revision}{Mark}" : $"{revision}"));
                state = Apply(state, new SettingsCommand.Change([], [.. writes]));
                if (random.NextBool(0.5)) continue;

                var next = running.Advance(state, FindProblem);
                var goesBack = running.Values.Any(old => int.Parse(next.Values[old.Key]) < int.Parse(old.Value));
                Assert.False(goesBack, $"Seed {seed}: a value goes back in time");
                Assert.True(IsWhole(state, next.Values), $"Seed {seed}: a change is split");

                running = next;
                foreach (var (revisions, problem) in running.Rejected.Select(group => (group.Revisions, group.Problem!)))
                    state = Apply(state, new SettingsCommand.Reject(revisions, new("", "", problem.Key, problem.Cause)));
                var started = AcceptedSettings.SkipRejected(state, hasOptions: _ => true).Advance(state, FindProblem);
                Assert.True(started.FindUnreported(state) is null, $"Seed {seed}: a start fails");
                Assert.True(started.Values.SequenceEqual(running.Values), $"Seed {seed}: a starting process has other values");
            }
        }
    }

    private static SettingsState Apply(SettingsState state, SettingsCommand command) =>
        SettingsStateMachine.Instance.Apply(state, command, context: default).State;

    private static InvalidOptions? FindProblem(SettingValues before, SettingValues after) =>
        after.FirstOrDefault(one => one.Value.EndsWith(Mark, StringComparison.Ordinal)).Key is { } key
            ? new("", key, new FormatException(key))
            : null;

    /// <summary>Whether each change with a key in use has also set its other keys, unless later ones have set them again.</summary>
    private static bool IsWhole(SettingsState state, IReadOnlyDictionary<string, string> values) => values.Values.Select(int.Parse)
        .All(revision => state.History[revision - 1].Replaced.All(old => int.Parse(values.GetValueOrDefault(old.Key, "0")) >= revision));
}
