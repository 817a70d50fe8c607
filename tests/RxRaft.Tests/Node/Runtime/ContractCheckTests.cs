using System.Collections.Immutable;
using System.Text.RegularExpressions;

namespace RxRaft.Tests;

/// <summary>A new program starts on data with a snapshot at the value 1, and a later command that sets 7.</summary>
public sealed class ContractCheckTests
{
    private static readonly DelegateStateMachine<Old, int> OldProgram = new(() => new(0), (_, value) => new(value));
    private static readonly DelegateStateMachine<Noted, int> WithoutLevel = new(() => new(0), (_, value) => new(value));

    private readonly RestartableNode cluster = new();

    public ContractCheckTests()
    {
        var node = cluster.Start(OldProgram);
        cluster.Await(node.ProposeAsync(1));
        cluster.TakeSnapshot();
        cluster.Await(node.ProposeAsync(7));
    }

    [Fact]
    public void Program_with_another_contract_does_not_start_and_the_previous_one_does()
    {
        Assert.Contains("Noted.Note is new: add [FeatureLevel(Added = 2)] to it", GetRefusal(WithoutLevel), StringComparison.Ordinal);
        Assert.Equal(7, cluster.Start(OldProgram).LatestState.State.Value);
    }

    [Fact]
    public void Error_names_the_class_of_the_application_within_a_wrapper() =>
        Assert.Contains("types of DelegateStateMachine", GetRefusal(new Wrapper(WithoutLevel)), StringComparison.Ordinal);

    [Fact]
    public void Code_of_the_error_accepts_the_difference_and_the_cluster_records_it()
    {
        cluster.AcceptContract = GetCode(WithoutLevel);
        Assert.Equal(7, cluster.Start(WithoutLevel).LatestState.State.Value);

        cluster.AcceptContract = null;
        Assert.Equal(7, cluster.Start(WithoutLevel).LatestState.State.Value);
        Assert.Contains("state.Note is missing", GetRefusal(OldProgram), StringComparison.Ordinal);
    }

    [Fact]
    public void Code_accepts_no_other_difference()
    {
        cluster.AcceptContract = GetCode(WithoutLevel);

        GetRefusal(new DelegateStateMachine<Counted, int>(() => new(0, 0), (state, _) => state));
    }

    [Fact]
    public void Single_node_in_Development_adopts_a_contract_that_can_read_its_data()
    {
        cluster.IsDevelopment = true;
        Assert.Equal(7, cluster.Start(WithoutLevel).LatestState.State.Value);

        cluster.IsDevelopment = false;
        Assert.Equal(7, cluster.Start(WithoutLevel).LatestState.State.Value);
    }

    [Fact]
    public void Contract_that_cannot_read_the_data_is_not_adopted()
    {
        cluster.IsDevelopment = true;
        cluster.Start(new DelegateStateMachine<Counted, int>(() => new(0, 0), (state, _) => state));
        Assert.Matches("cannot read the snapshot.*'Count'", cluster.FindAlarm(AlarmKind.ApplyStopped));

        cluster.IsDevelopment = false;
        Assert.Equal(7, cluster.Start(OldProgram).LatestState.State.Value);
    }

    [Fact]
    public void Program_that_declares_the_level_keeps_the_value_and_gets_its_contract_recorded()
    {
        var node = cluster.Start(Audit((state, value) => new(value, state.Audit?.Add("set"))));
        cluster.Await(node.ProposeAsync(8));

        Assert.Single(node.LatestState.State.Audit!);
        Assert.Contains("state.Audit is missing", GetRefusal(new DelegateStateMachine<Old, int>(() => new(0), (state, _) => state)
        {
            Upgrade = state => state,
        }), StringComparison.Ordinal);
    }

    [Fact]
    public void Program_that_uses_the_member_before_its_level_stops_and_leaves_the_level_as_it_is()
    {
        cluster.Start(Audit((state, value) => new(value, state.Audit!.Add("set"))));

        Assert.Matches("comes before UpgradeState.*context.FeatureLevel", cluster.FindAlarm(AlarmKind.ApplyStopped));
        Assert.Equal(7, cluster.Start(OldProgram).LatestState.State.Value);
    }

    [Fact]
    public void Early_use_in_the_last_command_before_a_crash_does_not_lose_that_command()
    {
        var lastCommand = cluster.Start(OldProgram).ProposeAsync(9);
        cluster.Run(seconds: 0.01);
        Assert.True(lastCommand.IsCompletedSuccessfully);

        cluster.Start(Audit((state, value) => new(value, value == 9 ? state.Audit!.Add("set") : state.Audit)));

        Assert.Contains("comes before UpgradeState", cluster.FindAlarm(AlarmKind.ApplyStopped), StringComparison.Ordinal);
        Assert.Equal(9, cluster.Start(OldProgram).LatestState.State.Value);
    }

    [Fact]
    public void Exception_without_a_message_fails_only_its_command()
    {
        var node = cluster.Start(
            new DelegateStateMachine<Old, int>(() => new(0), (_, value) => value < 0 ? throw new SilentException() : new(value)));

        Assert.Throws<CommandFailedException>(() => cluster.Await(node.ProposeAsync(-1)));
        Assert.Null(cluster.FindAlarm(AlarmKind.ApplyStopped));
    }

    [Fact]
    public void Command_that_fails_with_any_state_does_not_stop_an_upgrade()
    {
        static Old Apply(Old state, int value) => value < 0 ? throw new ArgumentNullException(nameof(value)) : new(value);
        var before = cluster.Start(new DelegateStateMachine<Old, int>(() => new(0), Apply));
        Assert.Throws<CommandFailedException>(() => cluster.Await(before.ProposeAsync(-1)));

        var node = cluster.Start(new DelegateStateMachine<Old, int>(() => new(0), Apply) { Upgrade = state => state });

        Assert.Equal(2, node.Status.SnapshotFeatureLevel);
    }

    [Fact]
    public void Initial_state_must_not_use_an_added_member() => Assert.Contains(
        "Audited.Audit is added at feature level 2, but is used at level 1",
        Assert.Throws<ArgumentException>(() => cluster.Start(Audit((state, _) => state, initial: []))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Added_member_that_would_be_null_must_be_nullable() => Assert.Contains(
        "state.Note has a [FeatureLevel], so it is null in the data of other levels: declare it as nullable",
        Assert.Throws<ArgumentException>(() => cluster.Start(
            new DelegateStateMachine<Careless, int>(() => new(0, ""), (state, _) => state) { Upgrade = state => state })).Message,
        StringComparison.Ordinal);

    private static DelegateStateMachine<Audited, int> Audit(Func<Audited, int, Audited> apply, ImmutableList<string>? initial = null) =>
        new(() => new(0, initial), apply) { Upgrade = state => state with { Audit = [] } };

    private string GetRefusal(RaftStateMachine program) =>
        Assert.Throws<ContractMismatchException>(() => cluster.StartAll(program)).Message;

    private string GetCode(RaftStateMachine program) => Regex.Match(GetRefusal(program), @"AcceptContract=(\w+)").Groups[1].Value;

    private sealed class SilentException : Exception
    {
        public override string Message => null!;
    }

    private sealed record Old(int Value);

    private sealed record Noted(int Value, bool Note = false);

    private sealed record Counted(int Value, int Count);

    private sealed record Careless(int Value, [FeatureLevel(Added = 2)] string Note);

    private sealed record Audited(int Value, [FeatureLevel(Added = 2)] ImmutableList<string>? Audit = null);

    private sealed class Wrapper(RaftStateMachine<Noted> inner) : StateMachineWrapper<Noted>(inner);
}
