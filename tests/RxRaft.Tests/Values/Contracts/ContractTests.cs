using System.Collections.Generic;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

/// <summary>Each test compares the contracts of two states at level 1.</summary>
public sealed class ContractTests
{
    private enum Status { Open, Paid }

    private enum Stage { Paid, [FeatureLevel(Added = 2)] OnHold, [StoredName("Open")] New }

    private enum Extended { Open, OnHold, Paid }

    private enum Reordered { Paid, Open }

    [Flags]
    private enum Rights { Read = 1 }

    [Flags]
    private enum NamedRights { None = 0, Read = 1 }

    private enum Shipping { [FeatureLevel(Removed = 3)] Standard, Express }

    private enum Counted { One = 1 }

    private enum NamedCounted { [StoredName("0")] Unknown, One }

    [Fact]
    public void Contract_is_readable_and_has_no_name_of_a_type_of_the_application() => Assert.Equal(
        """{"$":"object","Amount":"Int32","Next":{"$":"list","item":"as state"},"Status":{"$":"enum","Open":null,"Paid":null}}}""",
        Of<Order>().ToJson(1).Split("\"state\":")[1]);

    [Fact]
    public void Renames_order_computed_members_and_later_additions_change_nothing() => AssertSame<Order, Purchase>();

    [Fact]
    public void Splitting_one_type_into_two_equal_ones_changes_nothing() => AssertSame<(Order, Order), (Order, Purchase)>();

    [Fact]
    public void Another_class_of_list_or_dictionary_changes_nothing() =>
        AssertSame<ImmutableDictionary<int, ImmutableList<int>>, ImmutableSortedDictionary<int, Seq<int>>>();

    [Fact]
    public void Values_of_an_enum_of_dotnet_are_not_listed() =>
        Assert.DoesNotContain("Monday", Of<DayOfWeek>().ToJson(1), StringComparison.Ordinal);

    [Fact]
    public void Removed_member_counts_only_below_its_level()
    {
        AssertSame<Plain, Retired>();
        Assert.Equal(Of<Nothing>().GetHash(2), Of<Retired>().GetHash(2));
    }

    [Fact]
    public void New_member_needs_its_level() => AssertDiffers<Nothing, Plain>("Plain.Points is new: add [FeatureLevel(Added = 2)] to it");

    [Fact]
    public void Missing_member_must_stay() =>
        AssertDiffers<Seq<Plain>, Seq<Nothing>>("state.item.Points is missing: keep its declaration with [FeatureLevel(Removed = 2)]");

    [Fact]
    public void Renamed_member_needs_its_stored_name() => AssertDiffers<Plain, Scored>("add [StoredName(\"Points\")] to it");

    [Fact]
    public void New_value_of_a_key_needs_its_level() =>
        AssertDiffers<ImmutableDictionary<Status, int>, ImmutableDictionary<Extended, int>>("Extended.OnHold is new");

    [Fact]
    public void New_derived_type_needs_its_level() => AssertDiffers<Either<int, Payment>, Either<int, AnyPayment>>("Voucher is new");

    [Fact]
    public void Type_of_a_member_cannot_change()
    {
        AssertDiffers<Box<int>, Box<long>>("Box.Value has changed: state.Value was stored as Int32, and now as Int64");
        AssertDiffers<Box<int>, Box<int?>>("now as Int32?");
        AssertDiffers<Box<ImmutableList<int>>, Box<ImmutableHashSet<int>>>("was stored as list, and now as set");
        AssertDiffers<Box<ImmutableList<int>>, Box<IReadOnlyList<int>>>("now as list (IReadOnlyList)");
    }

    [Fact]
    public void Member_that_exists_cannot_be_declared_as_added_later() => AssertDiffers<Plain, Added>("Added.Points exists at level 1");

    [Fact]
    public void Default_of_an_added_member_cannot_change() =>
        AssertDiffers<Added, OtherDefault>("was left out if it is 5, and is now left out if it is 6", level: 2);

    [Fact]
    public void Only_the_stored_data_of_a_default_counts()
    {
        Assert.Null(Of<Limited<MaxFirst>>().DescribeDifferences(Of<Limited<MinFirst>>().ToJson(2), 2));
        AssertDiffers<Limited<Marked<Status>>, Limited<Marked<Reordered>>>("Limited.Limits was left out if it is the value", level: 2);
    }

    [Fact]
    public void Items_of_a_tuple_may_be_renamed_but_must_not_change_places()
    {
        AssertSame<Ranged, RenamedRange>();
        Assert.Contains("restore the order Min,Max", Of<SwappedRange>().DescribeDifferences(Of<Ranged>().ToJson(1), 1));
    }

    [Fact]
    public void Name_for_no_flags_or_for_a_stored_number_needs_no_level() => AssertSame<(Rights, Counted), (NamedRights, NamedCounted)>();

    [Fact]
    public void Items_of_a_collection_with_its_own_converter_are_part_of_the_contract() =>
        AssertDiffers<Wrapper<Status>, Wrapper<Extended>>("Extended.OnHold is new");

    [Fact]
    public void Level_that_only_a_converter_sees_is_refused() => Assert.Contains(
        "Stage has a [FeatureLevel], which has no effect",
        Assert.Throws<ArgumentException>(Machine<Converted>().RequireValidFeatureLevels).Message);

    [Fact]
    public void Default_of_an_added_member_cannot_be_removed() => Assert.Contains(
        "Shipping.Standard is removed, but it is the default of Shipped.By",
        Assert.Throws<ArgumentException>(Machine<Shipped>().RequireValidFeatureLevels).Message);

    [Theory]
    [InlineData("""{"keep":{}}""", 1)]
    [InlineData("""{"keep":{"Note":"Extra"}}""", 1)]
    [InlineData("""{"keep":{"Extra":1}}""", 2)]
    [InlineData("""{"keep":{"\u0045xtra":1}}""", 2)]
    public void Command_needs_the_level_of_a_member_only_if_it_has_that_member(string json, int level)
    {
        var extended = ContractReader.Read(typeof(Extensible), new SystemTextJsonSerializer<Extensible>().Options);
        var commands = new ContractType(ContractForm.Cases, "one of") { Parts = [new("keep", extended)] };

        Assert.Equal(level, new CommandContract(commands, commands.Parts[0]).FindLevels(Encoding.UTF8.GetBytes(json)).Needed);
    }

    [Fact]
    public void Highest_level_follows_from_the_attributes()
    {
        Assert.Equal(1, Machine<Order>().MaxFeatureLevel);
        Assert.Equal((2, 1), (Machine<Purchase>().MaxFeatureLevel, Machine<Purchase>().MinClientFeatureLevel));
        Assert.Equal((2, 2), (Machine<Retired>().MaxFeatureLevel, Machine<Retired>().MinClientFeatureLevel));
    }

    [Fact]
    public void First_derived_type_of_a_class_excludes_older_clients() => Assert.Equal(2, Machine<Transfer>().MinClientFeatureLevel);

    [Fact]
    public void Date_as_a_level_is_refused() => Assert.Contains(
        "number the levels 1, 2, 3", Assert.Throws<ArgumentException>(Machine<Dated>().RequireValidFeatureLevels).Message);

    private static Holder<T> Machine<T>() => new();

    private static StateMachineContract Of<T>() => Machine<T>().Contract;

    [JsonDerivedType(typeof(Reversal), "reversal")]
    private record Transfer(decimal Amount);

    [FeatureLevel(Added = 2)]
    private sealed record Reversal(decimal Amount) : Transfer(Amount);

    private sealed record Dated([FeatureLevel(Added = 202701)] int Points = 0);

    private static void AssertSame<TOld, TNew>()
    {
        Assert.Null(Of<TNew>().DescribeDifferences(Of<TOld>().ToJson(1), 1));
        Assert.Equal(Of<TOld>().GetHash(1), Of<TNew>().GetHash(1));
    }

    private static void AssertDiffers<TOld, TNew>(string text, int level = 1)
    {
        Assert.Contains(text, Of<TNew>().DescribeDifferences(Of<TOld>().ToJson(level), level), StringComparison.Ordinal);
        Assert.NotEqual(Of<TOld>().GetHash(level), Of<TNew>().GetHash(level));
    }

    private sealed class Holder<T>() : RaftStateMachine<T>(commandTypes: [typeof(Keep<T>)])
    {
        public override T InitialState => default!;
    }

    [RaftCommand("keep")]
    private sealed record Keep<T> : ICommand<T, bool>
    {
        public (T, bool) Apply(T state, ApplyContext context) => (state, true);
    }

    private sealed record Order(int Amount, Status Status, ImmutableList<Order> Next);

    private sealed record Purchase(
        ImmutableArray<Purchase> Next, Stage Status, [StoredName("Amount")] int Sum, [FeatureLevel(Added = 2)] Plain? Bonus = null)
    {
        public bool IsSmall => Sum < 5;
    }

    private sealed record Nothing;

    private sealed record Plain(int Points);

    private sealed record Scored(int Score);

    private sealed record Retired([FeatureLevel(Removed = 2)] int Points);

    private sealed record Added([FeatureLevel(Added = 2)] int Points = 5);

    private sealed record OtherDefault([FeatureLevel(Added = 2)] int Points = 6);

    private sealed record Limited<T> where T : new()
    {
        [FeatureLevel(Added = 2)]
        public T Limits { get; init; } = new();
    }

    private record struct MinFirst(int Min, int Max);

    private record struct MaxFirst(int Max, int Min);

    private record struct Marked<T>(T Status);

    private sealed record Shipped([FeatureLevel(Added = 2)] Shipping By = Shipping.Standard);

    private sealed record Extensible(string? Note, [FeatureLevel(Added = 2)] int Extra = 0);

    private sealed record Ranged((int Min, int Max) Range);

    private sealed record RenamedRange((int Low, int Max) Range);

    private sealed record SwappedRange((int Max, int Min) Range);

    [JsonConverter(typeof(UnusedConverter))]
    private sealed class Wrapper<T> : List<T>;

    [JsonConverter(typeof(UnusedConverter))]
    private sealed record Converted(Stage Stage);

    private sealed class UnusedConverter : JsonConverter<object>
    {
        public override bool CanConvert(Type typeToConvert) => true;

        public override object Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => throw new JsonException();

        public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) => throw new JsonException();
    }

    private sealed record Box<T>(T Value);

    [JsonDerivedType(typeof(Card), "card")]
    private abstract record Payment;

    private sealed record Card : Payment;

    [JsonDerivedType(typeof(AnyCard), "card"), JsonDerivedType(typeof(Voucher), "voucher")]
    private abstract record AnyPayment;

    private sealed record AnyCard : AnyPayment;

    private sealed record Voucher : AnyPayment;
}
