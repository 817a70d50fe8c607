using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;
using LanguageExt.ClassInstances;
using Microsoft.Reactive.Testing;
using Accounts = System.Collections.Immutable.ImmutableDictionary<string, (long Balance, int Deposits)>;

namespace RxRaft.Tests;

/// <summary>Three nodes in virtual time, whose states do or do not survive their snapshots.</summary>
public sealed class StateIntegrityTests
{
    private const int Deposits = 20;

    private static readonly JsonSerializerOptions Lossy = new() { Converters = { new LongConverter(_ => 0) } };

    [Fact]
    public void Tuples_in_states_and_commands_survive_a_restart()
    {
        var cluster = new Cluster<Accounts>(CreateBank());

        cluster.Restart(1, 2, 3);

        Assert.True(cluster[1].State.Snapshot.Size > 0);
        Assert.Equal((Deposits, Deposits), cluster.Read(1)["ada"]);
        Assert.Empty(cluster.Alarms);
    }

    [Fact]
    public void Map_inside_a_record_survives_a_restart()
    {
        var cluster = new Cluster<Account>(new(new(default(Map<OrdStringOrdinal, string, long>)), (account, name, amount) =>
            new(account.Pots.AddOrUpdate(name, sum => sum + amount, amount))));

        cluster.Restart(1, 2, 3);

        Assert.True(cluster[1].State.Snapshot.Size > 0);
        Assert.Equal(Deposits, cluster.Read(1).Pots["ada"]);
    }

    [Theory]
    [InlineData(false, "state[].Value.Item1 is read back with another value")]
    [InlineData(true, "the state cannot be read back: unreadable")]
    public void Snapshot_that_loses_data_raises_an_alarm_and_replaces_no_entries(bool throws, string problem)
    {
        var cluster = new Cluster<Accounts>(CreateBank(
            throws ? new() { Converters = { new LongConverter(_ => throw new JsonException("unreadable")) } } : Lossy));

        cluster.Restart(1, 2, 3);

        Assert.Equal(Deposits, cluster.Read(1)["ada"].Balance);
        Assert.Contains(problem, cluster.Alarms[0].Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Snapshot_that_loses_a_stored_result_is_taken_without_an_alarm()
    {
        var cluster = new Cluster<int>(new(0, (sum, _, amount) => sum + amount, Lossy) { Result = 5 });

        Assert.Empty(cluster.Alarms);
        Assert.NotEqual(LogIndex.Zero, cluster[1].Status.SnapshotIndex);
    }

    [Fact]
    public void State_above_a_limit_that_the_operator_has_set_is_used_unverified()
    {
        var cluster = new Cluster<Accounts>(CreateBank(Lossy), maxVerifiedBytes: 10);

        Assert.True(cluster[1].State.Snapshot.Size > 10);
        Assert.DoesNotContain(cluster.Alarms, alarm => alarm.Kind == AlarmKind.SnapshotFailed);
    }

    [Fact]
    public void Members_that_the_state_machine_leaves_out_are_not_compared()
    {
        var cluster = new Cluster<(int Sum, long Cache)>(
            new(default, (state, _, amount) => (state.Sum + amount, 1), Lossy) { Select = state => state.Sum });

        cluster.Restart(1);

        Assert.Equal(3, cluster[1].State.StateCheck.Digests.Count);
        Assert.Empty(cluster.Alarms);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(1_000)]
    public void State_that_cannot_be_compared_raises_an_alarm_and_halts_no_node(int snapshotEntries)
    {
        var cluster = new Cluster<int>(
            new(0, (sum, _, amount) => sum + amount) { Select = sum => sum == 0 ? 0 : throw new FormatException("no value") },
            snapshotEntries: snapshotEntries);

        Assert.Equal(Deposits, cluster.Read(1));
        Assert.Contains("no value", Assert.Single(cluster[1].State.Alarms).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Bad_restore_before_a_replay_stops_the_node()
    {
        var cluster = new Cluster<Accounts>(CreateBank(), snapshotEntries: Deposits) { StateMachine = CreateBank(Lossy) };

        cluster.Restart(3);

        Assert.Matches("another state than before the restart.*serializer", Assert.Single(cluster[3].State.Alarms).Message);
    }

    [Fact]
    public void Bad_restore_in_an_idle_cluster_raises_an_alarm_until_the_states_agree()
    {
        var cluster = new Cluster<Accounts>(CreateBank(), snapshotEntries: Deposits) { StateMachine = CreateBank(Lossy) };
        cluster.CheckReplay = false;       // S3 would otherwise notice it by itself

        cluster.Restart(3);
        Assert.Contains("S3 differs from that of S1", Assert.Single(cluster[3].State.Alarms).Message, StringComparison.Ordinal);
        Assert.Equal(AlarmKind.StateDiverged, Assert.Single(cluster[1].State.Alarms).Kind);

        cluster.StateMachine = CreateBank();
        cluster.Restart(3);
        Assert.Empty(cluster[1].State.Alarms);
    }

    [Fact]
    public void Initial_state_that_is_read_back_differently_prevents_the_start() => Assert.Contains(
        "state has the comparer DelegateEqualityComparer (custom), which is not restored",
        Assert.Throws<ArgumentException>(() => new Cluster<Accounts>(
            new(Accounts.Empty.WithComparers(EqualityComparer<string>.Create((_, _) => true, _ => 0)), (state, _, _) => state))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Ordinal_order_survives_a_restart_from_a_snapshot()
    {
        var jobs = ImmutableSortedSet.Create(StringComparer.Ordinal, "Backup", "archive");
        var cluster = new Cluster<ImmutableSortedSet<string>>(new(jobs, (state, name, _) => state.Add(name)));

        cluster.Restart(1);

        Assert.True(cluster[1].State.Snapshot.Size > 0);
        Assert.Equal("Backup ada archive", string.Join(' ', cluster.Read(1)));
        Assert.Empty(cluster.Alarms);
    }

    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(1)]
    public void Order_of_a_culture_that_a_command_adds_reaches_no_snapshot_of_any_size(long maxVerifiedBytes)
    {
        var cluster = new Cluster<ImmutableSortedSet<string>?>(new(null, (_, name, _) => [name]), maxVerifiedBytes: maxVerifiedBytes);

        Assert.Equal(0, cluster[1].State.Snapshot.Size);
        Assert.Contains("create the ImmutableSortedSet with StringComparer.Ordinal", cluster.Alarms[0].Message, StringComparison.Ordinal);
    }

    private static Bank<Accounts> CreateBank(JsonSerializerOptions? options = null) => new(Accounts.Empty, (accounts, name, amount) =>
    {
        var (balance, deposits) = accounts.GetValueOrDefault(name);
        return accounts.SetItem(name, (balance + amount, deposits + 1));
    }, options);

    private sealed record Account(Map<OrdStringOrdinal, string, long> Pots);

    private sealed class Bank<TState>(TState initial, Func<TState, string, int, TState> deposit, JsonSerializerOptions? options = null)
        : JsonStateMachine<TState, (string Name, int Amount), long?>(options)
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

    /// <summary>A cluster that has applied the deposits.</summary>
    private sealed class Cluster<TState>
    {
        private readonly TestScheduler scheduler = new();
        private readonly InMemoryNetwork network = new(ClusterConfiguration.Of(1, 2, 3));
        private readonly InMemoryStorage[] storages = [new(), new(), new()];
        private readonly Dictionary<ulong, RaftNode<TState, (string, int), long?>> nodes = [];
        private readonly ProtocolOptions settings;

        public Cluster(Bank<TState> stateMachine, long maxVerifiedBytes = 1 << 20, int snapshotEntries = 5)
        {
            StateMachine = stateMachine;
            settings = NodeHarness.SeededSettings with
            {
                Snapshots = new() { Entries = snapshotEntries, TrailingEntries = 0, MaxVerifiedBytes = maxVerifiedBytes },
                StateCheckInterval = TimeSpan.FromSeconds(1),
            };
            Restart(1, 2, 3);
            var deposits = Enumerable.Range(0, Deposits).Select(_ => this[1].ProposeAsync(("ada", 1))).ToList();
            Run();
            Assert.All(deposits, deposit => Assert.True(deposit.IsCompletedSuccessfully));
        }

        public Bank<TState> StateMachine { get; set; }

        public bool CheckReplay { get; set; } = true;

        /// <summary>All alarms that any node has published.</summary>
        public List<Alarm> Alarms { get; } = [];

        public RaftNode<TState, (string, int), long?> this[ulong id] => nodes[id];

        public void Restart(params ulong[] ids)
        {
            foreach (var id in ids)
            {
                nodes.GetValueOrDefault(id)?.StopImmediately();
                nodes[id] = RaftNode.Start(new()
                {
                    Id = new(id),
                    InitialConfiguration = ClusterConfiguration.Of(1, 2, 3),
                    Transport = network.Connect(new(id)),
                    Storage = storages[id - 1],
                    Protocol = settings with { CheckReplay = CheckReplay },
                    Scheduler = scheduler,
                }, StateMachine);
                nodes[id].Alarms.Subscribe(alarms => Alarms.AddRange(alarms));
            }

            Run();
        }

        public TState Read(ulong id)
        {
            var read = this[id].ReadAsync(state => state);
            Run();
            Assert.True(read.IsCompleted);
            return read.GetAwaiter().GetResult();
        }

        private void Run() => scheduler.AdvanceBy(2 * TimeSpan.TicksPerSecond);
    }
}
