using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Reactive.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;
using LanguageExt.ClassInstances;
using AccountMap = System.Collections.Immutable.ImmutableDictionary<string, (long Balance, int Deposits)>;

namespace RxRaft.Tests;

/// <summary>Three nodes in virtual time, whose states do or do not survive their snapshots.</summary>
public sealed class StateIntegrityTests
{
    private const int Deposits = 20;

    private static readonly JsonSerializerOptions Lossy = new() { Converters = { new LongConverter(_ => 0) } };

    /// <summary>Has the same contract as <see cref="Lossy"/>.</summary>
    private static readonly JsonSerializerOptions Faithful = new() { Converters = { new LongConverter(value => value) } };

    /// <summary>All alarms that any node has published.</summary>
    private readonly List<Alarm> alarms = [];

    [Fact]
    public void Tuples_in_states_and_commands_survive_a_restart()
    {
        var cluster = Start(CreateBank());

        Restart(cluster, 1, 2, 3);

        Assert.True(cluster[1].Node.State.Snapshot.Size > 0);
        Assert.Equal((Deposits, Deposits), Read(cluster)["ada"]);
        Assert.Empty(alarms);
    }

    [Fact]
    public void Map_inside_a_record_survives_a_restart()
    {
        var cluster = Start<Account>(new(new(default(Map<OrdStringOrdinal, string, long>)), (account, name, amount) =>
            new(account.Pots.AddOrUpdate(name, sum => sum + amount, amount))));

        Restart(cluster, 1, 2, 3);

        Assert.True(cluster[1].Node.State.Snapshot.Size > 0);
        Assert.Equal(Deposits, Read(cluster).Pots["ada"]);
    }

    [Theory]
    [InlineData(false, "state[].Value.Item1 is read back with another value")]
    [InlineData(true, "the state cannot be read back: unreadable")]
    public void Snapshot_that_loses_data_raises_an_alarm_and_replaces_no_entries(bool throws, string problem)
    {
        var cluster = Start(CreateBank(
            throws ? new() { Converters = { new LongConverter(_ => throw new JsonException("unreadable")) } } : Lossy));

        Restart(cluster, 1, 2, 3);

        Assert.Equal(Deposits, Read(cluster)["ada"].Balance);
        Assert.Contains(problem, alarms[0].Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Snapshot_that_loses_a_stored_result_is_taken_without_an_alarm()
    {
        var cluster = Start<int>(new(0, (sum, _, amount) => sum + amount, Lossy) { Result = 5 });

        Assert.Empty(alarms);
        Assert.NotEqual(LogIndex.Zero, cluster[1].Status.SnapshotIndex);
    }

    [Fact]
    public void State_above_a_limit_that_the_operator_has_set_is_used_unverified()
    {
        var cluster = Start(CreateBank(Lossy), maxVerifiedBytes: 10);

        Assert.True(cluster[1].Node.State.Snapshot.Size > 10);
        Assert.DoesNotContain(alarms, alarm => alarm.Kind == AlarmKind.SnapshotFailed);
    }

    [Fact]
    public void Members_that_the_state_machine_leaves_out_are_not_compared()
    {
        var cluster = Start<(int Sum, long Cache)>(
            new(default, (state, _, amount) => (state.Sum + amount, 1), Lossy) { Select = state => state.Sum });

        Restart(cluster, 1);

        Assert.Equal(3, cluster[1].Node.State.StateCheck.Digests.Count);
        Assert.Empty(alarms);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(1_000)]
    public void State_that_cannot_be_compared_raises_an_alarm_and_halts_no_node(int snapshotEntries)
    {
        var cluster = Start<int>(
            new(0, (sum, _, amount) => sum + amount) { Select = sum => sum == 0 ? 0 : throw new FormatException("no value") },
            snapshotEntries: snapshotEntries);

        Assert.Equal(Deposits, Read(cluster));
        Assert.Contains("no value", Assert.Single(cluster[1].Node.State.Alarms).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Bad_restore_before_a_replay_stops_the_node()
    {
        var cluster = Start(CreateBank(Faithful), snapshotEntries: Deposits);
        cluster.Cluster.SetStateMachine(new(3), CreateBank(Lossy));

        Restart(cluster, 3);

        Assert.Matches("a state that differs.*before the restart.*serializer", Assert.Single(cluster[3].Node.State.Alarms).Message);
    }

    [Fact]
    public void Bad_restore_in_an_idle_cluster_raises_an_alarm_until_the_states_agree()
    {
        var cluster = Start(CreateBank(Faithful), snapshotEntries: Deposits);
        cluster.Cluster.SetStateMachine(new(3), CreateBank(Lossy));

        // S3 would otherwise notice it by itself.
        cluster.ConfigureNode = node => node with { Protocol = node.Protocol with { CheckReplay = false } };

        Restart(cluster, 3);
        Assert.Contains(cluster[3].Node.State.Alarms, alarm => alarm.Message.Contains("S3 differs from that of S1"));
        Assert.Equal(AlarmKind.StateDiverged, Assert.Single(cluster[1].Node.State.Alarms).Kind);

        cluster.Cluster.SetStateMachine(new(3), CreateBank(Faithful));
        Restart(cluster, 3);
        Assert.Empty(cluster[1].Node.State.Alarms);
    }

    [Fact]
    public void Initial_state_that_is_read_back_differently_prevents_the_start() => Assert.Contains(
        "state has the comparer DelegateEqualityComparer (custom), which is not restored",
        Assert.Throws<ArgumentException>(() => Start<AccountMap>(
            new(AccountMap.Empty.WithComparers(EqualityComparer<string>.Create((_, _) => true, _ => 0)), (state, _, _) => state))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Ordinal_order_survives_a_restart_from_a_snapshot()
    {
        var jobs = ImmutableSortedSet.Create(StringComparer.Ordinal, "Backup", "archive");
        var cluster = Start<ImmutableSortedSet<string>>(new(jobs, (state, name, _) => state.Add(name)));

        Restart(cluster, 1);

        Assert.True(cluster[1].Node.State.Snapshot.Size > 0);
        Assert.Equal("Backup ada archive", string.Join(' ', Read(cluster)));
        Assert.Empty(alarms);
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(1)]
    public void Order_of_a_culture_that_a_command_adds_reaches_no_snapshot_of_any_size(long maxVerifiedBytes)
    {
        var cluster = Start<ImmutableSortedSet<string>?>(new(null, (_, name, _) => [name]), maxVerifiedBytes: maxVerifiedBytes);

        Assert.Equal(0, cluster[1].Node.State.Snapshot.Size);
        Assert.Contains("create the ImmutableSortedSet with StringComparer.Ordinal", alarms[0].Message, StringComparison.Ordinal);
    }

    private static Bank<AccountMap> CreateBank(JsonSerializerOptions? options = null) => new(AccountMap.Empty, (accounts, name, amount) =>
    {
        var (balance, deposits) = accounts.GetValueOrDefault(name);
        return accounts.SetItem(name, (balance + amount, deposits + 1));
    }, options);

    private static void Restart<TState>(VirtualCluster<TState, (string, int), long?> cluster, params ulong[] ids)
    {
        foreach (var id in ids) cluster.Start(new(id));
        cluster.Advance(2);
    }

    private static TState Read<TState>(VirtualCluster<TState, (string, int), long?> cluster)
    {
        var read = cluster[1].ReadAsync(state => state);
        cluster.Advance(2);
        return cluster.Await(read, seconds: 0);
    }

    /// <summary>Returns a cluster that has applied the deposits.</summary>
    private VirtualCluster<TState, (string, int), long?> Start<TState>(
        Bank<TState> bank, long maxVerifiedBytes = 1 << 20, int snapshotEntries = 5)
    {
        var protocol = ProtocolOptions.Paper with
        {
            Snapshots = new() { Entries = snapshotEntries, TrailingEntries = 0, MaxVerifiedBytes = maxVerifiedBytes },
            StateCheckInterval = TimeSpan.FromSeconds(1),
        };
        var cluster = new VirtualCluster<TState, (string, int), long?>(
            ListNodes.ExactTimes with { Protocol = protocol }, bank, VirtualCluster.AcceptAnyState<TState>());
        cluster.StartedNodes.SelectMany(node => node.Node.Alarms).Subscribe(alarms.AddRange);
        cluster.Advance(2);

        var deposits = Enumerable.Range(0, Deposits).Select(_ => cluster[1].ProposeAsync(("ada", 1))).ToList();
        cluster.Advance(2);
        Assert.All(deposits, deposit => Assert.True(deposit.IsCompletedSuccessfully));
        return cluster;
    }

    private sealed record Account(Map<OrdStringOrdinal, string, long> Pots);

    private sealed class Bank<TState>(TState initial, Func<TState, string, int, TState> deposit, JsonSerializerOptions? options = null)
        : PlainStateMachine<TState, (string Name, int Amount), long?>(options)
    {
        public long? Result { get; init; }

        public Func<TState, object?> Select { get; init; } = state => state;

        public override TState InitialState => initial;

        public override (TState State, long? Result) Apply(TState state, (string Name, int Amount) command, ApplyContext context) =>
            (deposit(state, command.Name, command.Amount), Result);

        public override object? GetComparedValue(TState state) => Select(state);
    }

    private sealed class LongConverter(Func<long, long> change) : JsonConverter<long>
    {
        public override long Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            change(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, long value, JsonSerializerOptions options) => writer.WriteNumberValue(value);
    }
}
