using System.Collections.Generic;
using System.IO;

namespace RxRaft.Tests;

/// <summary>What the replay of recordings finds if the types change.</summary>
public sealed class UpgradeTestTypeTests : RecordingTestBase
{
    public UpgradeTestTypeTests() => Release(Define(new First(0, "note"), new Add<First>(1)));

    private interface ICounter<TSelf>
    {
        TSelf Add(int amount, int level);
    }

    [Fact]
    public void Renamed_types_and_reordered_members_are_no_difference() => Release(Define(new Renamed("note", 0), new Add<Renamed>(1)));

    [Fact]
    public void New_member_without_a_level_is_named_with_its_attribute() => AssertUnsafe(
        Define(new Unmarked(0, "note"), new Add<Unmarked>(1)),
        @"contract of level 1 has changed: Unmarked.Last is new: add \[FeatureLevel\(Added = 2\)].*RXRAFT_RECORD=main.level-1");

    [Fact]
    public void Changed_initial_state_is_found() => AssertUnsafe(
        Define(new First(0, "other"), new Add<First>(1)),
        """InitialState has changed: state.Note is "other", but was recorded as "note".""");

    [Fact]
    public void New_member_passes_with_its_level() => Release(Define(new Extended(0, "note"), new Add<Extended>(1)));

    [Fact]
    public void Member_that_is_set_below_its_level_is_found() =>
        AssertUnsafe(Define(new Early(0, "note"), new Add<Early>(1)), "after the command .*Early.Last is added at feature level 2");

    [Fact]
    public void Result_that_uses_a_higher_level_is_found()
    {
        File.Delete(GetPath(1));

        AssertUnsafe(Define(0, new Peek()), "after the command .*Early.Last is added at feature level 2");
    }

    [Fact]
    public void Each_level_records_only_the_commands_that_it_accepts()
    {
        File.Delete(GetPath(1));

        var result = Release(Define(new First(0, "note"), new Add<First>(1), new Reset(), new Halve()));

        Assert.Equal([(false, true), (true, false)], new[] { FindCommands(1), FindCommands(2) });
        Assert.Empty(result.UntestedCommands);

        (bool, bool) FindCommands(int level) => File.ReadAllText(GetPath(level)) is var text
            ? (text.Contains("{\"reset\":", StringComparison.Ordinal), text.Contains("{\"halve\":", StringComparison.Ordinal))
            : default;
    }

    [Fact]
    public void Workload_without_a_command_for_a_level_is_refused()
    {
        File.Delete(GetPath(1));

        AssertUnsafe(Define(new First(0, "note"), new Reset()), "level 1 rejects 100 commands");
    }

    [Fact]
    public void Command_that_is_never_generated_or_always_throws_is_untested()
    {
        File.Delete(GetPath(1));
        var program = new Program<First>(new(0, "note"), typeof(Add<First>), typeof(Reset), typeof(Fail));

        Assert.Equal([nameof(Fail), nameof(Reset)], Release(Define(program, new Add<First>(1), new Fail())).UntestedCommands);
    }

    [Fact]
    public void Small_recording_has_the_rare_commands_of_its_workload()
    {
        File.Delete(GetPath(1));
        var program = new Program<First>(new(0, "note"), typeof(Add<First>), typeof(Reset));

        var result = Release(new Workload<First>(program, (random, _, _) => random.NextBool(0.001) ? new Reset() : new Add<First>(1)));

        Assert.Empty(result.UntestedCommands);
    }

    [Fact]
    public void Recorded_command_that_gets_a_higher_level_is_found() =>
        AssertUnsafe(Define(new Demanding(), new Add<First>(1)), "is now rejected: it needs feature level 2");

    [Fact]
    public void Removed_member_can_be_deleted_with_the_level_before()
    {
        Release(Define(new Reduced(0, "note"), new Add<Reduced>(1)));

        UpgradeTest.Run(Define(new Program<Deleted>(new(0), typeof(Add<Deleted>)) { Lowest = 2 }, new Add<Deleted>(1)), Folder);
    }

    [Fact]
    public void Rule_that_uses_a_removed_member_of_the_state_is_found() => AssertUnsafe(
        Define(new Dependent(0, "note"), new Add<Dependent>(1)),
        @"at level 2, the command .* depends on a removed member \(Dependent.Note\)");

    [Fact]
    public void Rule_that_uses_a_removed_member_of_its_command_is_found()
    {
        File.Delete(GetPath(1));

        AssertUnsafe(Define(0, new Tip(Extra: 5)), @"at level 2, the command .* depends on a removed member \(Tip.Extra\)");
    }

    [Fact]
    public void Own_serializer_is_recorded_and_its_difference_is_named()
    {
        File.Delete(GetPath(1));
        Release(Define(new Binary(extra: 0), new Count(3), new Count(200)));
        UpgradeTest.Run(Define(new Binary(extra: 0), new Count(1)), Folder);

        AssertUnsafe(Define(new Binary(extra: 1), new Count(1)), "after the command 'count'.* state.Count after the last command");
    }

    private sealed record First(int Count, string? Note) : ICounter<First>
    {
        public First Add(int amount, int level) => this with { Count = Count + amount };
    }

    private sealed record Renamed(string? Note, [StoredName("Count")] int Total) : ICounter<Renamed>
    {
        public Renamed Add(int amount, int level) => this with { Total = Total + amount };
    }

    private sealed record Unmarked(int Count, string? Note, int Last = 0) : ICounter<Unmarked>
    {
        public Unmarked Add(int amount, int level) => this with { Count = Count + amount };
    }

    private sealed record Extended(int Count, string? Note, [FeatureLevel(Added = 2)] int Last = 0) : ICounter<Extended>
    {
        public Extended Add(int amount, int level) => new(Count + amount, Note, level >= 2 ? amount : 0);
    }

    private sealed record Early(int Count, string? Note, [FeatureLevel(Added = 2)] int Last = 0) : ICounter<Early>
    {
        public Early Add(int amount, int level) => new(Count + amount, Note, amount);
    }

    private sealed record Reduced(int Count, [FeatureLevel(Removed = 2)] string? Note = null) : ICounter<Reduced>
    {
        public Reduced Add(int amount, int level) => this with { Count = Count + amount };
    }

    private sealed record Dependent(int Count, [FeatureLevel(Removed = 2)] string? Note = null) : ICounter<Dependent>
    {
        public Dependent Add(int amount, int level) => Note is null ? this : this with { Count = Count + amount };
    }

    private sealed record Deleted(int Count) : ICounter<Deleted>
    {
        public Deleted Add(int amount, int level) => new(Count + amount);
    }

    [RaftCommand("add")]
    private sealed record Add<TState>(int Amount) : ICommand<TState, TState> where TState : ICounter<TState>
    {
        public (TState, TState) Apply(TState state, ApplyContext context) => (state.Add(Amount, context.FeatureLevel), state);
    }

    [RaftCommand("reset"), FeatureLevel(Added = 2)]
    private sealed record Reset : ICommand<First, bool>
    {
        public (First, bool) Apply(First state, ApplyContext context) => (state with { Count = 0 }, true);
    }

    [RaftCommand("halve"), FeatureLevel(Removed = 2)]
    private sealed record Halve : ICommand<First, bool>
    {
        public (First, bool) Apply(First state, ApplyContext context) => (state with { Count = state.Count / 2 }, true);
    }

    [RaftCommand("fail")]
    private sealed record Fail : ICommand<First, bool>
    {
        public (First, bool) Apply(First state, ApplyContext context) => throw new KeyNotFoundException();
    }

    [RaftCommand("peek")]
    private sealed record Peek : ICommand<int, Early>
    {
        public (int, Early) Apply(int state, ApplyContext context) => (state, new(0, null, Last: 1));
    }

    [RaftCommand("tip")]
    private sealed record Tip([FeatureLevel(Removed = 2)] int Extra = 0) : ICommand<int, bool>
    {
        public (int, bool) Apply(int state, ApplyContext context) => (state + Extra, true);
    }

    private sealed class Demanding() : Program<First>(new(0, "note"), typeof(Add<First>))
    {
        public override int MaxFeatureLevel => 2;

        public override int GetFeatureLevel(ICommand<First> command) => 2;
    }

    [RaftCommand("count")]
    private sealed record Count(byte Amount) : ICommand<Releases.Total, Releases.Total>
    {
        public (Releases.Total, Releases.Total) Apply(Releases.Total state, ApplyContext context) =>
            (new() { Count = state.Count + Amount }, state);
    }

    private sealed class Binary(int extra) : Program<Releases.Total>(new(), typeof(Count))
    {
        public override bool AllowsMutableTypes => true;

        public override (Releases.Total, TResult) Apply<TResult>(
            Releases.Total state, ICommand<Releases.Total, TResult> command, ApplyContext context)
        {
            var (next, result) = command.Apply(state, context);
            return (new() { Count = next.Count + extra }, result);
        }

        protected override ISerializer<T>? CreateSerializer<T>() =>
            new ProtobufSerializer<Releases.Total>() as ISerializer<T> ?? new CountSerializer() as ISerializer<T>;
    }

    private sealed class CountSerializer : ISerializer<Count>
    {
        public void Serialize(Count value, System.Buffers.IBufferWriter<byte> writer)
        {
            writer.GetSpan(1)[0] = value.Amount;
            writer.Advance(1);
        }

        public Count Deserialize(ReadOnlyMemory<byte> bytes) => new(bytes.Span[0]);
    }
}
