using System.Collections.Generic;
using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace RxRaft.Tests;

public sealed class JsonContractCheckTests
{
    [Theory]
    [InlineData(typeof(PrivateSetter), "x.Count has no public getter and setter")]
    [InlineData(typeof(Map<int, (int, PrivateSetter[])?>), "x[].Item2[].Count has no public")]
    [InlineData(typeof(PublicField), "x.Count is a field")]
    [InlineData(typeof(Money), "x.Cents is set by a constructor that is not used")]
    [InlineData(typeof(ListWithoutSetter), "x.Items is a collection without a setter")]
    [InlineData(typeof(HiddenParameter), "x.cents is a constructor parameter without a property")]
    [InlineData(typeof(IComparable), "x has the abstract type IComparable")]
    [InlineData(typeof(Unnamed), "x loses its type UnnamedCase")]
    [InlineData(typeof(Named), "(x as NamedCase).Price.Cents is set by")]
    [InlineData(typeof(ImmutableStack<int>), "x is a stack")]
    [InlineData(typeof(OrderedDictionary<(int, int), int>), "x has keys of type")]
    [InlineData(typeof(IReadOnlyDictionary<Money, int>), "x[].Key.Cents is set by")]
    [InlineData(typeof(Either<int, Validation<Money, int>>), "((x as Right) as Fail).Cents is set by")]
    [InlineData(typeof(object), "x is declared as object")]
    [InlineData(typeof(Type), "x is code")]
    [InlineData(typeof(IReadOnlyList<PublicField>), "x[].Count is a field")]
    [InlineData(typeof(ImmutableSortedDictionary<string, PublicField>), "x[].Count is a field")]
    [InlineData(typeof(Page), "x.Total belongs to a collection")]
    [InlineData(typeof(int[,]), "x has several dimensions")]
    [InlineData(typeof(Que<int>), "x cannot be read back")]
    [InlineData(typeof(System.Numerics.BigInteger), "x.Sign is set by")]
    public void Member_that_would_be_lost_is_named(Type type, string problem) =>
        Assert.Contains(FindProblems(type), found => found.StartsWith(problem, StringComparison.Ordinal));

    [Theory]
    [InlineData(typeof(Ordinary))]
    [InlineData(typeof(HandWrittenSetter))]
    [InlineData(typeof((Guid, DateTime?, decimal, Uri, DayOfWeek, byte[], ReadOnlyMemory<int>, JsonElement, JsonObject, TimeSpan)))]
    [InlineData(typeof((ImmutableArray<int>, IReadOnlyDictionary<Guid, int>, ImmutableQueue<int>, KeyValuePair<int, int>, Tuple<int>)))]
    [InlineData(typeof((LanguageExt.Unit, System.Reactive.Unit, NodeId, ValueTuple)))]
    public void Ordinary_type_has_no_problems(Type type) => Assert.Equal("", string.Concat(FindProblems(type)));

    [Fact]
    public void Options_of_the_application_are_respected() =>
        Assert.Empty(FindProblems(typeof((PublicField, Money?)), new() { IncludeFields = true, Converters = { new MoneyConverter() } }));

    [Fact]
    public void Start_names_the_lost_members_of_state_command_and_result() => Assert.Matches(
        @"^Constant\S* cannot be replicated as JSON: state\.Count .*; \(command as set\)\.Value\.Cents .*; \(result as set\)\.Count ",
        Assert.Throws<ArgumentException>(new ConstantStateMachine<PrivateSetter, Money, PublicField>(() => new()).RequireSerializableState)
            .Message);

    [Fact]
    public void Loss_that_no_declaration_shows_is_found_in_the_value()
    {
        var serializer = new SystemTextJsonSerializer<Entity>();

        Assert.Equal(1, serializer.Deserialize(serializer.ToBytes(new(1))).Id);
        Assert.StartsWith(
            "value.Note is read back", Assert.Throws<SerializationLossException>(() => serializer.ToBytes(Entity.Noted)).Message);
    }

    private static IReadOnlyList<string> FindProblems(Type type, JsonSerializerOptions? options = null) =>
        JsonContractCheck.FindProblems(
            type, StateJson.Extend(options ?? JsonSerializerOptions.Default, JsonForm.State), "x", refusesCultures: true);

    private sealed class Entity(int id)
    {
        private Entity(int id, string note) : this(id) => Note = note;

        public static Entity Noted => new(1, "fragile");

        public int Id { get; } = id;

        public string Note { get; } = "";

        public override bool Equals(object? obj) => (obj as Entity)?.Id == Id;

        public override int GetHashCode() => Id;
    }

    private sealed class PrivateSetter
    {
        public int Count { get; private set; }
    }

    private sealed class Page : List<int>
    {
        public int Total { get; init; }
    }

    private sealed class PublicField
    {
        public int Count = 1;
    }

    private readonly struct Money(long cents)
    {
        public long Cents { get; } = cents;
    }

    private sealed class ListWithoutSetter
    {
        public List<int> Items { get; } = [];
    }

    private sealed class HiddenParameter(long cents)
    {
        public long Euros => cents / 100;
    }

    [JsonDerivedType(typeof(UnnamedCase))]
    private record Unnamed;

    private sealed record UnnamedCase : Unnamed;

    [JsonDerivedType(typeof(NamedCase), "case")]
    private abstract record Named;

    private sealed record NamedCase(Money Price) : Named;

    private sealed record Ordinary([property: JsonPropertyName("n")] int Count, Ordinary? Next)
    {
        public Money Computed => new(Count);

        public int Precomputed { get; } = 2 * Count;

        public string Cached => field ??= $"{Count}";

        public required string Name { get; init; }

        [RaftCache]
        public IComparable? Ignored { get; private set; }

        [JsonInclude]
        public int Included { get; private set; }

        [JsonConverter(typeof(MoneyConverter))]
        public Money Converted { get; init; }
    }

    private sealed class HandWrittenSetter
    {
        public long Cents { get; private set; }

        public decimal Euros { get => Cents / 100m; init => Cents = (long)(100 * value); }
    }

    private sealed class MoneyConverter : JsonConverter<Money>
    {
        public override Money Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, Money value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.Cents);
    }
}
