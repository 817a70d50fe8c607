using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

public sealed class StoredMembersTests
{
    [Fact]
    public void Computed_member_and_added_members_at_their_defaults_are_not_written() => Assert.Equal("""{"Id":1}""", Write(new Order(1)));

    [Fact]
    public void Added_member_is_written_with_any_other_value() =>
        Assert.Equal("""{"Id":1,"Priority":0,"Tip":0.00,"Tags":["a"]}""", Write(new Order(1, Priority: 0, Tip: 0.00m) { Tags = ["a"] }));

    [Fact]
    public void Empty_array_is_not_taken_for_an_unset_one() =>
        Assert.Equal(("{}", """{"Log":[]}"""), (Write(new Logged()), Write(new Logged([]))));

    [Fact]
    public void Member_that_an_HTTP_API_does_not_write_is_stored() => Assert.Equal("""{"Hash":"h"}""", Write(new Login("h")));

    [Fact]
    public void Ignore_condition_of_a_type_loses_no_value() => Assert.Equal(
        ("""{"Amount":0}""", """{"Note":null}""", """{"Hash":"h"}"""),
        (Write(new Fee(Amount: 0)), Write(new Remark(null)), Write(new Secret("h"))));

    [Fact]
    public void Removed_array_that_the_next_release_has_deleted_can_be_written_again() => Assert.Equal("{}", Write(Read<Archived>("{}")));

    [Fact]
    public void Renamed_member_may_keep_a_computed_property_with_its_old_name() =>
        Assert.Equal(("""{"Amount":5}""", 5), (Write(new Forwarded(5)), Read<Forwarded>("""{"Amount":5}""").Sum));

    [Fact]
    public void Default_of_an_added_member_must_be_constant() => Assert.Contains(
        "its default must be constant",
        Assert.Single(JsonContractCheck.FindProblems(typeof(Stamped), new SystemTextJsonSerializer<Stamped>().Options, "", false)));

    [Fact]
    public void Missing_added_members_get_their_defaults() => Assert.Equal(new Order(1), Read<Order>("""{"Id":1}"""));

    [Fact]
    public void Attribute_on_the_parameter_of_a_struct_or_a_base_record_is_found()
    {
        Assert.Equal("""{"Cents":1}""", Write(new Money(1)));
        Assert.Equal("""{"Id":1}""", Write(new Derived(1)));
    }

    [Fact]
    public void Removed_member_is_still_written_and_may_be_missing()
    {
        Assert.Equal("""{"Points":0}""", Write(new Retired(0)));
        Assert.Equal(new(0), Read<Retired>("{}"));
    }

    [Fact]
    public void Stored_name_changes_only_what_RxRaft_writes()
    {
        Assert.Equal("""{"Amount":5}""", Write(new Renamed(5)));
        Assert.Equal("""{"Amount":5}""", Write(new Renamed(5), JsonSerializerOptions.Web));
        Assert.Equal("""{"sum":5}""", JsonSerializer.Serialize(new Renamed(5), JsonSerializerOptions.Web));
        Assert.Equal(new(5), Read<Renamed>("""{"Amount":5}"""));
    }

    [Fact]
    public void Missing_member_without_a_default_is_an_error() =>
        Assert.Contains("'Id'", Assert.Throws<JsonException>(() => Read<Order>("{}")).Message, StringComparison.Ordinal);

    [Fact]
    public void Unknown_member_is_skipped_in_stored_data_and_refused_in_a_request()
    {
        var (serializer, json) = (new SystemTextJsonSerializer<Order>(JsonSerializerOptions.Strict), """{"Id":1,"Gone":2}"""u8.ToArray());

        Assert.Equal(1, serializer.Deserialize(json).Id);
        Assert.Contains("'Gone'", Assert.Throws<JsonException>(() => serializer.ReadRequest(json)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Options_that_respect_nullable_annotations_refuse_null_only_when_it_is_written()
    {
        var serializer = new SystemTextJsonSerializer<Named>(JsonSerializerOptions.Strict);

        Assert.Throws<JsonException>(() => serializer.ToBytes(new(null!)));
        Assert.Null(serializer.Deserialize("""{"Name":null}"""u8.ToArray()).Name);
    }

    [Fact]
    public void Unknown_derived_type_is_never_read_as_its_base_type() =>
        Assert.Throws<JsonException>(() => Read<Payment>("""{"$type":"voucher"}"""));

    [Theory]
    [InlineData(JsonIgnoreCondition.Never)]
    [InlineData(JsonIgnoreCondition.WhenWritingNull)]
    [InlineData(JsonIgnoreCondition.WhenWritingDefault)]
    public void Null_that_the_same_program_has_written_is_not_missing(JsonIgnoreCondition condition)
    {
        var serializer = SystemTextJsonSerializer<Named>.ForState(new() { DefaultIgnoreCondition = condition });

        Assert.Equal(new(null!), serializer.Deserialize(serializer.ToBytes(new(null!))));
    }

    private static string Write<T>(T value, JsonSerializerOptions? options = null) =>
        Encoding.UTF8.GetString(new SystemTextJsonSerializer<T>(options).ToBytes(value).Span);

    private static T Read<T>(string json) => new SystemTextJsonSerializer<T>().Deserialize(Encoding.UTF8.GetBytes(json));

    private sealed record Order(int Id, [FeatureLevel(Added = 2)] int Priority = 5, [FeatureLevel(Added = 2)] decimal Tip = 0)
    {
        [FeatureLevel(Added = 2)]
        public ImmutableList<string> Tags { get; init; } = [];

        public bool IsFirst => Id == 1;
    }

    private readonly record struct Money(long Cents, [FeatureLevel(Added = 2)] string? Currency = null);

    private abstract record Base([FeatureLevel(Added = 2)] string? Note = null);

    private sealed record Derived(int Id) : Base;

    private sealed record Logged([FeatureLevel(Added = 2)] ImmutableArray<int> Log = default);

    private sealed record Stamped
    {
        [FeatureLevel(Added = 2)]
        public Guid Id { get; init; } = Guid.NewGuid();
    }

    private sealed record Retired([FeatureLevel(Removed = 2)] int Points);

    private sealed record Renamed([StoredName("Amount")] int Sum);

    private sealed record Forwarded([StoredName("Amount")] int Sum)
    {
        public int Amount => Sum;
    }

    private sealed record Login([property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)] string? Hash);

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    private sealed record Fee(int Amount = 100, int Tax = 0);

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    private sealed record Remark(string? Note = "none");

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
    private sealed record Secret(string? Hash);

    private sealed record Archived([FeatureLevel(Removed = 2)] ImmutableArray<int> Log);

    private sealed record Named(string Name);

    [JsonPolymorphic(IgnoreUnrecognizedTypeDiscriminators = true), JsonDerivedType(typeof(Card), "card")]
    private record Payment;

    private sealed record Card : Payment;
}
