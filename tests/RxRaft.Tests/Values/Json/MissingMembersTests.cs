using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>A new program adds a member, and starts on data with a snapshot at the value 1, and a later command that sets 7.</summary>
public sealed class MissingMembersTests
{
    private static readonly DelegateStateMachine<Old, Old> OldProgram = new(() => new(0), (_, command) => command);

    private readonly RestartableNode cluster = new();

    public MissingMembersTests()
    {
        var node = cluster.Start(OldProgram);
        cluster.Await(node.ProposeAsync(new(1)));
        cluster.TakeSnapshot();
        cluster.Await(node.ProposeAsync(new(7)));
    }

    [Fact]
    public void New_list_stops_the_node_before_anything_is_applied() => AssertStops(new Audited(0, []));

    [Fact]
    public void New_number_stops_the_node_before_anything_is_applied() => AssertStops(new Counted(0, 100));

    [Fact]
    public void Nullable_member_with_an_initial_value_stops_the_node() => AssertStops(new MaybeAudited(0, []));

    [Fact]
    public void Member_that_a_constructor_checks_stops_the_node() => AssertStops(new Guarded(0, ""));

    [Fact]
    public void Member_without_nullable_annotations_stops_the_node() => AssertStops(new Unannotated(0, null));

    [Fact]
    public void New_list_stops_the_node_although_the_options_omit_null() =>
        AssertStops(new MaybeAudited(0, []), new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull });

    [Fact]
    public void Nested_member_with_an_initial_value_is_required()
    {
        var program = new DelegateStateMachine<Tuple<MaybeAudited>, Old>(() => new(new(0, [])), (state, _) => state);

        Assert.Throws<JsonException>(() => program.StateSerializer.Deserialize("""{"Item1":{"Value":1}}"""u8.ToArray()));
    }

    [Fact]
    public void Member_that_an_upgrade_clears_may_be_missing_because_the_next_release_deletes_it()
    {
        var program = new DelegateStateMachine<MaybeAudited, Old>(() => new(0, []), (state, _) => state)
        {
            Upgrade = state => state with { Audit = null },
        };

        Assert.Equal(new(1, null), program.StateSerializer.Deserialize("""{"Value":1}"""u8.ToArray()));
    }

    [Fact]
    public void New_member_of_a_command_stops_the_node_at_the_first_old_command()
    {
        cluster.Start(new DelegateStateMachine<Old, Audited>(() => new(0), (_, command) => new(command.Value + command.Audit.Count)));

        Assert.Matches("cannot apply the entry.*Audit.*nullable", cluster.FindAlarm(AlarmKind.ApplyStopped));
    }

    [Fact]
    public void Program_that_uses_the_member_before_its_level_stops_and_leaves_the_level_as_it_is()
    {
        cluster.Start(new DelegateStateMachine<MaybeAudited, Old>(
            () => new(0, null), (state, command) => new(command.Value, state.Audit!.Add("set")))
        {
            Upgrade = state => state with { Audit = [] },
        });

        Assert.Matches("comes before UpgradeState.*context.FeatureLevel", cluster.FindAlarm(AlarmKind.ApplyStopped));
        Assert.Equal(7, cluster.Start(OldProgram).LatestState.State.Value);
    }

    [Fact]
    public void Command_that_fails_with_any_state_does_not_stop_an_upgrade()
    {
        static Old Apply(Old state, Old command) => command.Value < 0 ? throw new ArgumentNullException(nameof(command)) : command;
        var before = cluster.Start(new DelegateStateMachine<Old, Old>(() => new(0), Apply));
        Assert.Throws<CommandFailedException>(() => cluster.Await(before.ProposeAsync(new(-1))));

        var node = cluster.Start(new DelegateStateMachine<Old, Old>(() => new(0), Apply) { Upgrade = state => state });

        Assert.Equal(2, node.Status.SnapshotFeatureLevel);
    }

    [Fact]
    public void Program_that_follows_the_message_keeps_the_value()
    {
        var node = cluster.Start(new DelegateStateMachine<MaybeAudited, Old>(
            () => new(0, null), (state, command) => new(command.Value, state.Audit?.Add("set")))
        {
            Upgrade = state => state with { Audit = [] },
        });
        Assert.Equal(7, node.LatestState.State.Value);

        cluster.Await(node.ProposeAsync(new(8)));
        Assert.Single(node.LatestState.State.Audit!);
    }

    [Theory]
    [InlineData(JsonIgnoreCondition.Never)]
    [InlineData(JsonIgnoreCondition.WhenWritingNull)]
    [InlineData(JsonIgnoreCondition.WhenWritingDefault)]
    public void Null_that_the_same_program_has_written_is_not_missing(JsonIgnoreCondition condition)
    {
        var serializer = SystemTextJsonSerializer<Audited>.ForState(new() { DefaultIgnoreCondition = condition });

        Assert.Equal(new(0, null!), serializer.Deserialize(serializer.ToBytes(new(0, null!))));
    }

    private void AssertStops<TState>(TState initial, JsonSerializerOptions? options = null)
    {
        var node = cluster.Start(new DelegateStateMachine<TState, Old>(() => initial, (state, _) => state, options));

        Assert.Matches("cannot read the snapshot.*'Audit'.*nullable.*UpgradeState", cluster.FindAlarm(AlarmKind.ApplyStopped));
        Assert.Equal(LogIndex.Zero, node.LatestState.Index);
        Assert.Equal(7, cluster.Start(OldProgram).LatestState.State.Value);
    }

    private sealed record Old(int Value);

    private sealed record Audited(int Value, ImmutableList<string> Audit);

    private sealed record MaybeAudited(int Value, ImmutableList<string>? Audit);

    private sealed record Counted(int Value, int Audit);

    private sealed record Guarded(int Value, string Audit)
    {
        public string Audit { get; } = Audit ?? throw new ArgumentNullException(nameof(Audit));
    }

#nullable disable
    private sealed record Unannotated(int Value, string Audit);
}
