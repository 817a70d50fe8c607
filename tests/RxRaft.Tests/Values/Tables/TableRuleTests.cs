using System.Collections.Generic;
using System.Collections.Immutable;
using System.Globalization;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;
using static RxRaft.Tests.TableSnapshots;

namespace RxRaft.Tests;

/// <summary>The checks of a state machine see the rows of tables, and raise no false alarm for them.</summary>
public sealed class TableRuleTests
{
    private static readonly Table<int, Team> Founders = [new Team("red", ["ada", "bob", "eve"]).At(1)];

    [Fact]
    public void Node_starts_with_a_static_table_and_other_JSON_names() =>
        Assert.Equal(Founders, new RestartableNode().StartAll(new League()).Machines.Get<Season>().LatestState.State.Teams);

    [Fact]
    public void Static_table_has_the_digest_of_its_copy_from_a_snapshot()
    {
        IStateMachine<Season> machine = new League();
        var state = machine.InitialState;
        var copy = machine.StateSerializer.Deserialize(machine.StateSerializer.ToBytes(state));

        using var tables = new TableScope(machine.JsonOptions);

        Assert.Equal(ValueDigest.ComputeForReleases(copy), ValueDigest.ComputeForReleases(state));
    }

    [Fact]
    public void Command_that_depends_on_the_hash_order_within_a_row_is_reported() => Assert.Contains(
        "when hash collections enumerate in another order", Assert.Single(Check(new NameCaptain())), StringComparison.Ordinal);

    [Fact]
    public void Command_that_only_changes_a_set_within_a_row_is_not_reported() => Assert.Empty(Check(new Join("joe")));

    [Fact]
    public void Row_that_is_older_than_an_index_whose_function_throws_is_loaded_and_can_be_replaced()
    {
        var table = Read<Table<int, User>>(Write(ImmutableDictionary<int, OldUser>.Empty.Add(1, new("ada"))), build: 1);

        Assert.Empty(table.By(User.ByEmail));
        Assert.Equal([1], table.SetItem(1, new("ada", "A@x")).By(User.ByEmail, "A@X").Keys);
    }

    [Fact]
    public void Index_whose_function_throws_refuses_a_row_only_from_its_level()
    {
        using (new TableScope(FallbackContracts.DefaultOptions, featureLevel: 1)) Assert.Single(Tables.Create(new User("ada").At(1)));
        using (new TableScope(FallbackContracts.DefaultOptions, featureLevel: 2))
            Assert.Throws<NullReferenceException>(() => Tables.Create(new User("ada").At(1)));
    }

    [Fact]
    public void Deepest_row_that_is_accepted_can_be_read_by_another_build()
    {
        var deepest = Enumerable.Range(1, 126).Aggregate(new Link(Next: null), (inner, _) => new Link(Next: inner));
        var state = System.Tuple.Create(Tables.Create(deepest.At(1)));

        Assert.Equal(state, Read<Tuple<Table<int, Link>>>(Write(state), build: 1));
        var refusal = Assert.Throws<ArgumentException>(() => Tables.Create(new Link(Next: deepest).At(1)));
        Assert.Contains("is nested more than 127 levels deep", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Duplicate_in_a_unique_index_is_refused_in_a_request_but_read_from_the_log()
    {
        var json = """{"1":{"Owner":"a","Due":null,"Tags":[],"Code":"A"},"2":{"Owner":"b","Due":null,"Tags":[],"Code":"A"}}"""u8.ToArray();
        var serializer = new SystemTextJsonSerializer<Table<int, Parcel>>().ForMessages();
        var ofHttp = new JsonSerializerOptions().AddConvertersOf(new ConstantStateMachine<int, int, int>(() => 0));

        Assert.Equal(2, serializer.Deserialize(json).Count);
        Assert.All<Action>(
            [() => serializer.ReadRequest(json), () => JsonSerializer.Deserialize<Table<int, Parcel>>(json, ofHttp)],
            read => Assert.Contains("unique index Parcel.ByCode", Assert.Throws<JsonException>(read).Message, StringComparison.Ordinal));
    }

    [Fact]
    public void Query_may_copy_duplicates_of_a_unique_index()
    {
        var query = new RaftQuery<int, Table<int, Parcel>>("twins", _ => [Parcel.Of("ada", "A").At(1), Parcel.Of("bob", "A").At(2)]);

        Assert.Equal(2, query.Evaluate(0).Count);
    }

    [Fact]
    public void Row_is_converted_under_the_invariant_culture()
    {
        var outer = CultureInfo.CurrentCulture;
        var table = Tables.Create(new Price(1.5m).At(1));
        CultureInfo.CurrentCulture = new("") { NumberFormat = { NumberDecimalSeparator = ",", NumberGroupSeparator = "." } };
        try
        {
            Assert.Equal([new(1.5m), new(2.5m)], table.Add(2, new(2.5m)).Values.ToArray());
        }
        finally
        {
            CultureInfo.CurrentCulture = outer;
        }
    }

    [Fact]
    public void Remote_client_reads_the_keys_of_an_enum_with_a_new_value_but_not_with_other_numbers()
    {
        var ofNode = Tables.Create("a".At(Size.Small), "b".At(Size.Large));

        Assert.Equal("b", Receive<MoreSizes, string>(ofNode)[MoreSizes.Large]);
        var failure = Assert.Throws<InvalidOperationException>(() => Receive<SwappedSizes, string>(ofNode));
        Assert.Contains("other numbers of an enum", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Remote_client_refuses_a_row_that_lacks_a_member_without_a_level()
    {
        var ofNode = Tables.Create(new OldUser("ada").At(1));

        Assert.Equal("ada", Receive<int, User>(ofNode)[1].Name);
        Assert.Throws<JsonException>(() => Receive<int, Payer>(ofNode));
    }

    private static Table<TKey, TRow> Receive<TKey, TRow>(ITable ofNode) where TKey : notnull
    {
        var options = FallbackContracts.DefaultOptions;
        var table = ((ITable)Table<TKey, TRow>.Empty).WithRows(ofNode.InFormat(options).Rows, options);
        table.RequireReadable(earlier: default);
        return (Table<TKey, TRow>)table;
    }

    private static List<string> Check(ICommand<Season> command)
    {
        List<string> findings = [];
        var machine = new League();
        new DeterminismCheck<Season>(machine, CheckDepth.AllStates, findings.Add).Apply(machine.InitialState, command, new());
        return findings;
    }

    private enum Size { Small, Large }

    private enum MoreSizes { Small, Large, Huge }

    private enum SwappedSizes { Large, Small }

    private sealed record Payer(string Name, decimal Balance);

    [JsonConverter(typeof(PriceConverter))]
    private sealed record Price(decimal Amount);

    private sealed class PriceConverter : JsonConverter<Price>
    {
        public override Price Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(decimal.Parse(reader.GetString()!, CultureInfo.CurrentCulture));

        public override void Write(Utf8JsonWriter writer, Price value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Amount.ToString(CultureInfo.CurrentCulture));
    }

    private sealed record Team(string Captain, ImmutableHashSet<string> Members);

    private sealed record Season(Table<int, Team> Teams);

    private sealed class League() : RaftStateMachine<Season>(JsonSerializerOptions.Web)
    {
        public override Season InitialState => new(Founders);
    }

    [RaftCommand("join")]
    private sealed record Join(string Name) : ICommand<Season, bool>
    {
        public (Season, bool) Apply(Season state, ApplyContext context) =>
            (new(state.Teams.SetItem(1, state.Teams[1] with { Members = state.Teams[1].Members.Add(Name) })), true);
    }

    [RaftCommand("name-captain")]
    private sealed record NameCaptain : ICommand<Season, bool>
    {
        public (Season, bool) Apply(Season state, ApplyContext context) =>
            (new(state.Teams.SetItem(1, state.Teams[1] with { Captain = state.Teams[1].Members.First() })), true);
    }

    private sealed record OldUser(string Name);

    private sealed record User(string Name, [FeatureLevel(Added = 2)] string? Email = null)
    {
        [FeatureLevel(Added = 2)]
        public static readonly TableIndex<User, string> ByEmail = new(user => user.Email!.ToUpperInvariant());
    }

    private sealed record Link(Link? Next, int Value = 0);
}
