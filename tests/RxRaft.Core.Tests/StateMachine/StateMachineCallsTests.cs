namespace RxRaft.Tests;

/// <summary>Which methods of a state machine an entry calls, with which context, and what becomes of their exceptions.</summary>
public class StateMachineCallsTests
{
    [Theory]
    [InlineData(1, 1, "a@1 ")]
    [InlineData(1, 3, "upgrade2 upgrade3 a@3 ")]
    [InlineData(2, 3, "upgrade3 a@3 ")]
    [InlineData(3, 3, "a@3 ")]
    public void State_is_upgraded_once_for_each_level_above_the_lowest_of_the_program(int minLevel, int level, string calls) =>
        Assert.Equal(calls, Apply(new Recorder(minLevel), Configure(level), Configure(level), Command("a")).State);

    [Fact]
    public void Level_above_those_of_the_program_stops_the_node() =>
        Assert.Throws<NotSupportedException>(() => Apply(new Recorder(), Configure(level: 4)));

    [Fact]
    public void Command_at_a_level_that_the_program_has_dropped_stops_the_node() =>
        Assert.Throws<NotSupportedException>(() => Apply(new Recorder(MinFeatureLevel: 2), Configure(level: 1), Command("a")));

    [Theory]
    [InlineData(false, "restore ")]
    [InlineData(true, "clone ")]
    public void Only_the_first_configuration_of_a_restored_cluster_announces_the_restore(bool isClone, string calls)
    {
        var restored = Configure(ClusterOf(3).Metadata with { RestoreIndex = Index(1), IsClone = isClone });

        Assert.Equal(calls, Apply(new Recorder(), restored, restored, restored).State);
    }

    [Fact]
    public void State_machine_that_is_not_active_in_the_backup_learns_of_the_restore_when_it_becomes_active()
    {
        var active = ClusterOf(3).Metadata with { RestoreIndex = Index(1) };
        var inactive = Configure(active with { FeatureLevel = 0 });

        Assert.Equal("", Apply(new Recorder(), inactive, inactive).State);
        Assert.Equal("restore ", Apply(new Recorder(), inactive, Configure(active), Configure(active)).State);
    }

    [Fact]
    public void Commands_and_ticks_advance_the_elapsed_time() => Assert.Equal(
        Ms(12), Apply(new Recorder(), Command("a") with { TimeSincePrevious = Ms(5) }, new Payload.ClockTick(Ms(7))).ElapsedTime);

    [Fact]
    public void Command_without_a_wall_clock_keeps_the_previous_one() => Assert.Equal(
        DateTimeOffset.MinValue + Ms(40), Apply(new Recorder(), Command("a") with { WallClock = 40 }, Command("b")).WallClock);

    [Fact]
    public void Entries_of_another_state_machine_advance_only_the_index_and_the_clocks()
    {
        var builder = Apply(new Recorder()).ToBuilder();

        builder.Skip(CreateRun(index: 1, Command("a") with { TimeSincePrevious = Ms(5) }));

        Assert.Equal((Index(3), Ms(5), ""), (builder.LastApplied, builder.ElapsedTime, builder.State));
    }

    [Fact]
    public void Gap_before_the_entries_of_another_state_machine_halts_the_node() =>
        Assert.Throws<InvariantViolationException>(() => Apply(new Recorder()).ToBuilder().Skip(CreateRun(index: 2, Command("a"))));

    [Fact]
    public void Packed_commands_have_the_effect_of_separate_entries()
    {
        var recorder = new Recorder();
        var open = new Payload.OpenSession(Samples.Request(1), MaxSessions: 8);
        var first = TextStateMachine.CreateCommand(new SessionId(1), 1, "a");
        var run = CreateRun(index: 2, first);
        var builder = Apply(recorder, open, first).ToBuilder();

        recorder.ApplyPacked(builder, T(1), first, run.Packed!, 0);
        recorder.ApplyPacked(builder, T(1), first, run.Packed!, 1);

        Assert.Equal("a@1 b@1 c@1 ", builder.State);
        Assert.Equal(Apply(recorder, open, first, run[1].Payload, run[2].Payload), builder.ReplicatedState);
    }

    [Theory]
    [InlineData(1_000, "", 1_000)]
    [InlineData(1_001, "", 1_000)]
    [InlineData(998, "\U0001F600x", 1_000)]
    [InlineData(999, "\U0001F600", 999)]
    public void Exception_becomes_a_failure_whose_message_is_cut_between_two_characters(int letters, string end, int keptLength)
    {
        var message = new string('x', letters) + end;
        var recorder = new Recorder(Failure: new FormatException(message));

        var (_, outcome) = recorder.Apply(Apply(recorder), new LogEntry(At(1, 1), Command("a")));

        var (type, kept) = Assert.IsType<RequestOutcome<RaftResult>.Failed>(outcome.Case);
        Assert.Equal(("System.FormatException", message[..keptLength]), (type, kept));
    }

    [Fact]
    public void Failure_of_the_machine_is_no_result_of_the_command() =>
        Assert.Throws<InsufficientMemoryException>(() => Apply(new Recorder(Failure: new InsufficientMemoryException()), Command("a")));

    private static Payload.Command Command(string text) => TextStateMachine.CreateCommand(SessionId.None, 1, text);

    private static Payload.Configure Configure(int level) => Configure(ClusterOf(3).Metadata with { FeatureLevel = level });

    private static Payload.Configure Configure(ClusterMetadata metadata) => new(ClusterOf(3) with { Metadata = metadata });

    /// <summary>This command, followed by "b" and "c".</summary>
    private static EntryRun CreateRun(ulong index, Payload.Command first) =>
        new(new(At(1, index), first), new([.. "bc"u8], new([0, 1, 2]), keys: default));

    private static ReplicatedState<string> Apply(Recorder recorder, params Payload[] payloads) => payloads.Fold(
        ReplicatedState.CreateInitial(recorder),
        (state, payload) => recorder.Apply(state, new LogEntry(new(T(1), state.LastApplied.Next), payload)).Replica);

    /// <summary>Its state lists its calls. A command is followed by its feature level.</summary>
    private sealed record Recorder(int MinFeatureLevel = 1, Exception? Failure = null) : IReplicatedMachine<string>
    {
        public int MaxFeatureLevel => 3;

        public string InitialState => "";

        public ISerializer<string> StateSerializer => TextStateMachine.Instance;

        public ISerializer<RaftResult> ResultSerializer => TextResults.CreateSerializer(TextStateMachine.Instance.ResultFormat);

        public object ReadCommand(ReadOnlyMemory<byte> bytes) => TextStateMachine.Instance.ReadCommand(bytes);

        public (string State, RaftResult Result) ApplyCommand(string state, object command, ApplyContext context) =>
            Failure is null ? ($"{state}{command}@{context.FeatureLevel} ", TextResults.Create((string)command)) : throw Failure;

        public string UpgradeState(string state, int featureLevel) => $"{state}upgrade{featureLevel} ";

        public string ApplyRestore(string state, bool isClone, ApplyContext context) => state + (isClone ? "clone " : "restore ");
    }
}
