using System.Buffers;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Reactive.Concurrency;
using System.Text.Json.Serialization;
using System.Threading.Tasks;
using static RxRaft.Tests.Deployments;

namespace RxRaft.Tests;

/// <summary>From library level 2, a cluster answers what a unit test answers. At level 1, all nodes can still read each entry.</summary>
public sealed class ExactValueTests : IDisposable
{
    private static readonly Dictionary<string, int> Headers = new(StringComparer.OrdinalIgnoreCase) { ["Tenant"] = 1 };

    private readonly CultureInfo culture = CultureInfo.CurrentCulture;
    private SimulatedCluster? cluster;

    private IRaftClient<Note> Client => cluster!.GetClient<Note>(S1);

    public void Dispose()
    {
        cluster?.Dispose();
        CultureInfo.CurrentCulture = culture;
    }

    [Fact]
    public void First_command_keeps_its_comparer_although_the_node_knows_no_level_yet()
    {
        Start();

        Assert.True(Await(Client.ProposeAsync(new HasTenant(Headers))));
    }

    [Fact]
    public void Command_is_plain_until_the_level_rises()
    {
        Start(holdsUpgrades: true);
        Assert.False(Await(Client.ProposeAsync(new HasTenant(Headers))));

        FinishUpgrade();

        Assert.True(Await(Client.ProposeAsync(new HasTenant(Headers))));
    }

    [Fact]
    public void Command_that_is_too_deep_for_level_1_is_rejected_until_the_level_rises()
    {
        Start(holdsUpgrades: true);
        Assert.Equal(64, Await(Client.ProposeAsync(Nest.Create(64))));
        var failure = Assert.Throws<RaftRequestException>(() => Await(Client.ProposeAsync(Nest.Create(65))));

        FinishUpgrade();

        Assert.Contains("more than 64 levels deep, so it needs library level 2", failure.Message, StringComparison.Ordinal);
        Assert.Equal(200, Await(Client.ProposeAsync(Nest.Create(200))));
    }

    [Fact]
    public void Command_that_its_own_serializer_changes_is_refused_without_any_option()
    {
        Start();

        var failure = Assert.Throws<ArgumentException>(() => Await(Client.ProposeAsync(new Add(256))));

        Assert.Contains("command.Amount is read back with another value", failure.Message, StringComparison.Ordinal);
        Assert.Equal(255, Await(Client.ProposeAsync(new Add(255))));
    }

    [Fact]
    public void Command_runs_under_the_invariant_culture_and_the_caller_keeps_its_own()
    {
        CultureInfo.CurrentCulture = new("de-DE");
        Start();

        Assert.Equal(1.50m, Await(Client.ProposeAsync(new Parse("1.50"))));
        Assert.Equal("de-DE", CultureInfo.CurrentCulture.Name);
    }

    [Fact]
    public void Command_of_level_1_is_replayed_as_it_was_acknowledged()
    {
        CultureInfo.CurrentCulture = new("de-DE");
        Start(holdsUpgrades: true, isChecked: false);
        Assert.Equal(150m, Await(Client.ProposeAsync(new Parse("1.50"))));
        FinishUpgrade();

        cluster!.PowerOff(S1);
        cluster.Restart(S1);

        Assert.Equal(150m, Await(Client.ReadStateAsync()).Amount);
    }

    [Fact]
    public void Query_runs_under_the_invariant_culture_even_if_its_answer_is_lazy()
    {
        CultureInfo.CurrentCulture = new("de-DE");
        Start();
        Await(Client.ProposeAsync(new Parse("1.5")));
        var observed = new List<string>();
        using var observation = Client.Observe(Pad.Texts).Subscribe(observed.AddRange);

        Assert.Equal(["1.5"], Await(Client.ReadAsync(Pad.Texts)));
        cluster!.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal(["1.5"], observed);
    }

    [Fact]
    public void Timer_runs_under_the_invariant_culture()
    {
        CultureInfo.CurrentCulture = new("de-DE");
        Start();

        Await(Client.ProposeAsync(new Parse("0.25")));
        cluster!.RunFor(TimeSpan.FromSeconds(5));

        Assert.Equal(0.5m, Await(Client.ReadStateAsync()).Amount);
    }

    [Fact]
    public void Migration_runs_under_the_invariant_culture()
    {
        CultureInfo.CurrentCulture = new("de-DE");
        Start();

        Assert.Equal(2.5m, Await(Client.ReadStateAsync()).Amount);
    }

    private void Start(bool holdsUpgrades = false, bool isChecked = true)
    {
        var options = SimulatedClusterOptions.Create(nodes: 3, seed: 1).WithStateMachine(new Pad());
        options = options with { Protocol = options.Protocol with { HoldUpgrades = holdsUpgrades }, CheckDeterminism = isChecked };
        cluster = new SimulatedCluster(options, new HistoricalScheduler()).Start();
    }

    private void FinishUpgrade() => cluster!.Await(cluster[cluster.AwaitLeader()].Operators.TryFinishUpgrade());

    private T Await<T>(Task<T> task) => cluster!.Await(task);

    private sealed record Note(decimal Amount);

    [RaftCommand("has-tenant")]
    private sealed record HasTenant(IReadOnlyDictionary<string, int> Headers) : ICommand<Note, bool>
    {
        public (Note, bool) Apply(Note note, ApplyContext context) => (note, Headers.ContainsKey("tenant"));
    }

    [RaftCommand("nest")]
    private sealed record Nest : ICommand<Note, int>
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public Nest? Inner { get; init; }

        public static Nest Create(int depth) => new() { Inner = depth > 1 ? Create(depth - 1) : null };

        public (Note, int) Apply(Note note, ApplyContext context) => (note, 1 + (Inner?.Apply(note, context).Item2 ?? 0));
    }

    [RaftCommand("add")]
    private sealed record Add(int Amount) : ICommand<Note, int>
    {
        public (Note, int) Apply(Note note, ApplyContext context) => (note, Amount);
    }

    [RaftCommand("parse")]
    private sealed record Parse(string Text) : ICommand<Note, decimal>
    {
        public (Note, decimal) Apply(Note note, ApplyContext context)
        {
            var amount = decimal.Parse(Text, CultureInfo.CurrentCulture);
            return (new(amount), amount);
        }
    }

    private sealed class OneByte : ISerializer<Add>
    {
        public void Serialize(Add value, IBufferWriter<byte> writer) => writer.Write([(byte)value.Amount]);

        public Add Deserialize(ReadOnlyMemory<byte> bytes) => new(bytes.Span[0]);
    }

    private sealed class Pad() : RaftStateMachine<Note>(commandTypes: [typeof(HasTenant), typeof(Nest), typeof(Add), typeof(Parse)])
    {
        public static readonly RaftQuery<Note, IEnumerable<string>> Texts =
            new("texts", note => Enumerable.Repeat(note.Amount, 1).Select(amount => amount.ToString(CultureInfo.CurrentCulture)));

        public override Note InitialState => new(0);

        public override int MaxFeatureLevel => 2;

        public override Note UpgradeState(Note state, int featureLevel) =>
            state.Amount == 0 ? new(decimal.Parse("2.5", CultureInfo.CurrentCulture)) : state;

        public override RaftTimer<Note>? GetNextTimer(Note state) =>
            state.Amount == 0.25m ? At(TimeSpan.Zero, new Parse(0.5m.ToString(CultureInfo.CurrentCulture))) : null;

        protected override ISerializer<T>? CreateSerializer<T>() => new OneByte() as ISerializer<T>;
    }
}
