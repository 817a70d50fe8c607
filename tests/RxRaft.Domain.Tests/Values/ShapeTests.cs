using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using LanguageExt.Common;
using Microsoft.Reactive.Testing;
using NodaTime;
using NodaTime.Serialization.SystemTextJson;
using RxRaft.Domain.Auction;
using RxRaft.TestSupport;

namespace RxRaft.Domain.Values;

/// <summary>In each place, a value of each shape arrives equal, or is refused at the start with a remedy that works.</summary>
public sealed class ShapeTests
{
    private static readonly JsonSerializerOptions Noda = new JsonSerializerOptions().ConfigureForNodaTime(DateTimeZoneProviders.Tzdb);
    private static readonly JsonSerializerOptions Seats = Convert((SeatId seat) => seat.Value, number => new(number));
    private static readonly JsonSerializerOptions Tiers = Convert((Tier tier) => tier.Value, Tier.FromValue);
    private static readonly Instant Noon = Instant.FromUtc(2027, 1, 2, 12, 0);
    private static readonly OrderId Order = new(7);

    private static readonly Dictionary<string, IShape> Shapes = new()
    {
        ["record"] = Plain(Order),
        ["tuple"] = Plain((7, "tea", Order)),
        ["computed member"] = Plain(new Price(10)),
        ["struct with a constructor"] = Converted(new SeatId(7), Seats),
        ["struct with JsonConstructor"] = Plain(new MarkedSeatId(7), seat => $"{seat.Value}"),
        ["private init"] = Converted(Verdict.Refused, Convert((Verdict verdict) => verdict.IsRefused, no => no ? Verdict.Refused : new())),
        ["private init with JsonInclude"] = Plain(MarkedVerdict.Refused),
        ["omitted nulls"] = WithOptions(Preferences.Cleared, new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull }),
        ["omitted defaults"] = WithOptions(Preferences.Cleared, new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault }),
        ["policy for keys"] = WithOptions(IndexBy("Ada"), new() { DictionaryKeyPolicy = JsonNamingPolicy.CamelCase }, ShowItems),
        ["closed record"] = Plain<Payment>(new Payment.Card("4242")),
        ["closed record with inferred cases"] =
            WithOptions<Delivery>(new Delivery.Post("Elm"), new() { InferClosedTypePolymorphism = true }),
        ["closed record that infers its cases"] = Plain<Wrapping>(new Wrapping.Paper("red")),
        ["frozen set"] = Plain(FrozenSet.Create(1, 2), ShowItems),
        ["dictionary by record"] = Plain(ImmutableDictionary<OrderId, int>.Empty.Add(Order, 1).Add(new(8), 2), ShowItems),
        ["dictionary by tuple"] = Plain<IReadOnlyDictionary<(int, string), int>>(IndexBy((7, "a")), ShowItems),
        ["sorted dictionary by struct"] = Plain(IndexBy(new LotId(7)).ToImmutableSortedDictionary(), ShowItems),
        ["dictionary by converted id"] = Converted(IndexBy(new SeatId(7)), Seats, ShowItems),
        ["Option, Seq and Unit"] = Plain((Some(7), Seq(1, 2), unit)),
        ["HashMap of internal types"] = Plain(HashMap(("a", Order), ("b", Order)), map => ShowItems(map.AsEnumerable())),
        ["HashSet of an internal type"] = Plain(HashSet(Order, new OrderId(8)), set => ShowItems(set)),
        ["Either, left"] = Plain(Left<Refusal, OrderId>(new TooLow(5))),
        ["Either, right, of one type"] = Plain(Right<int, int>(0)),
        ["Either, bottom"] = Plain(default(Either<string, int>)),
        ["Fin, success"] = Plain(FinSucc(Some(Order))),
        ["Fin, failure"] = Plain(FinFail<int>(Error.New(409, "sold", Error.New("late"))), fin => Show((Error)fin)),
        ["Fin, own error"] = Plain(FinFail<int>(new SoldOut(Order)), fin => Show((Error)fin)),
        ["Validation, success"] = Plain(Success<string, OrderId>(Order)),
        ["Validation, failures"] =
            Plain(Fail<Error, int>(Seq(Error.New(1, "a"), Error.New(2, "b"))), all => Show(Error.Many(all.FailToSeq()))),
        ["many errors"] = Plain(Error.New(1, "a") + new SoldOut(Order) + Errors.Bottom, Show),
        ["error with an exception"] = Plain(Error.New(new FormatException("outer", new TimeoutException("inner"))), Show),
        ["error declared as Expected"] = Plain(new Expected("sold", 409), Show),
        ["F#, records and collections"] = Plain(FSharp.Values.fullCart),
        ["F#, empty collections and options"] = Plain(FSharp.Values.emptyCart),
        ["F#, records with FSharp.SystemTextJson"] = WithOptions(FSharp.Values.fullCart, FSharp.Values.converters()),
        ["F#, unions without fields"] = WithOptions(FSharp.Values.openOrder, FSharp.Values.converters()),
        ["F#, unions with fields"] = WithOptions(FSharp.Values.paidOrder, FSharp.Values.converters()),
        ["NodaTime, Instant"] = Converted(Noon, Noda),
        ["NodaTime, Duration and Period"] = Converted((NodaTime.Duration.FromMinutes(5), Period.FromMonths(2)), Noda),
        ["NodaTime, ZonedDateTime"] = Converted(Noon.InZone(DateTimeZoneProviders.Tzdb["Europe/Berlin"]), Noda),
        ["NodaTime, dictionary by date"] = Converted(IndexBy(new LocalDate(2027, 1, 2)), Noda, ShowItems),
        ["Vogen"] = Plain((CustomerId.From(7), Sku.From("tea"))),
        ["Vogen, as keys"] = Plain(IndexBy(CustomerId.From(7)), ShowItems),
        ["Ulid, as keys"] = Plain(IndexBy(Ulid.Parse("01ARZ3NDEKTSV4RRFFQ69G5FAV", CultureInfo.InvariantCulture)), ShowItems),
        ["SmartEnum"] = Converted(Tier.Gold, Tiers),
        ["SmartEnum, as keys"] = Converted(IndexBy(Tier.Gold), Tiers, ShowItems),
        ["OneOf"] = Converted(OneOf.OneOf<int, string>.FromT1("no"), Convert((OneOf.OneOf<int, string> one) => one.AsT1, text => text)),
        ["CSharpFunctionalExtensions"] = Converted(
            CSharpFunctionalExtensions.Result.Failure<int>("no"),
            Convert((CSharpFunctionalExtensions.Result<int> result) => result.Error, CSharpFunctionalExtensions.Result.Failure<int>)),
        ["ErrorOr"] = new Shape<ErrorOr.ErrorOr<int>>(
            ErrorOr.Error.Conflict("no"), result => result.FirstError.Code, IsMutable: true,
            Convert((ErrorOr.ErrorOr<int> result) => result.FirstError.Code, code => ErrorOr.Error.Conflict(code))),
        ["FluentResults"] = new Shape<FluentResults.Result<int>>(
            FluentResults.Result.Fail<int>("no"), result => $"{result}", IsMutable: true,
            Convert((FluentResults.Result<int> result) => result.Errors[0].Message, FluentResults.Result.Fail<int>)),
        ["Ardalis.Result"] = new Shape<Ardalis.Result.Result<int>>(
            Ardalis.Result.Result<int>.Conflict("no"), result => $"{result.Status} {ShowItems(result.Errors)}", IsMutable: true, null),
    };

    private interface IShape
    {
        Task CheckAsync();
    }

    public static TheoryData<string> Names => [.. Shapes.Keys];

    [Theory, MemberData(nameof(Names))]
    [Trait(Category.Name, Category.Slow)]
    public Task Value_arrives_equal_or_is_refused_with_a_remedy_that_works(string shape) => Shapes[shape].CheckAsync();

    [Fact]
    public Task Query_for_seat_7_does_not_answer_for_seat_0() => Shapes["struct with a constructor"].CheckAsync();

    [Fact]
    public void Object_is_refused_because_it_would_arrive_as_a_JsonElement() => AssertRefusedEverywhere<object>("with its real type");

    [Fact]
    public void Key_that_compares_references_is_refused() =>
        AssertRefusedEverywhere<ImmutableDictionary<ImmutableList<int>, int>>("compares references");

    [Fact]
    public void Error_of_the_application_must_be_listed() => AssertRefusedEverywhere<Fin<int>>("add [JsonDerivedType(typeof(SoldOut)");

    [Fact]
    public void FSharp_union_needs_converters() => AssertRefusedEverywhere<FSharp.Values.Order>("FSharp.SystemTextJson");

    [Fact]
    public void FSharp_result_needs_converters() => AssertRefusedEverywhere<FSharp.Values.Answer>("FSharp.SystemTextJson");

    [Fact]
    public void CSharp_union_is_refused_because_its_case_has_no_stored_name() => AssertRefusedEverywhere<NumberOrText>("closed record");

    [Fact]
    public void Sorted_ids_that_compare_by_culture_are_refused_at_the_start()
    {
        var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1).WithStateMachine(new Idle<Map<Sku, int>, int, int>());
        using var cluster = new SimulatedCluster(options, new TestScheduler());

        Assert.Contains("(Sku) by culture", Assert.ThrowsAny<Exception>(cluster.Start).Message, StringComparison.Ordinal);
    }

    private static Shape<T> Plain<T>(T value, Func<T, string>? show = null) => Converted(value, converters: null, show);

    private static Shape<T> WithOptions<T>(T value, JsonSerializerOptions options, Func<T, string>? show = null) =>
        Converted(value, options, show) with { IsRefusedByDefault = false };

    private static Shape<T> Converted<T>(T value, JsonSerializerOptions? converters, Func<T, string>? show = null) =>
        new(value, show ?? (shown => $"{shown}"), IsMutable: false, converters);

    private static ImmutableDictionary<T, int> IndexBy<T>(T key) where T : notnull => ImmutableDictionary<T, int>.Empty.Add(key, 1);

    private static string ShowItems<T>(IEnumerable<T> items) => string.Join(' ', items.Select(item => $"{item}").Order());

    private static string Show(Error error) => error is ManyErrors many
        ? string.Join(" and ", many.Errors.Map(Show))
        : $"{error.GetType().Name} {error.Code} {error.Message} {(error as SoldOut)?.Order} {error.Inner.Map(Show)}";

    private static JsonSerializerOptions Convert<T, TJson>(Func<T, TJson> write, Func<TJson, T> read) =>
        new() { Converters = { new Converter<T, TJson>(write, read) } };

    private static void AssertRefusedEverywhere<T>(string remedy)
    {
        AssertRefused(new Idle<Outbox<T>?, int, int>(), "state");
        AssertRefused(new Idle<int, T, int>(), "command");
        AssertRefused(new Idle<int, int, T>(), "result");
        AssertRefused(new Idle<int, int, int>(new RaftQuery<int, T, int>("query", (state, _) => state)), "argument");
        AssertRefused(new Idle<int, int, int>(new RaftQuery<int, T>("query", _ => default!)), "result");
        AssertRefused(new Idle<int, int, int>(new FeedFilter<int, T>("filter", (state, _) => state, (_, _) => [])), "argument");

        void AssertRefused<TState>(RaftStateMachine<TState> machine, string path)
        {
            var options = SimulatedClusterOptions.Create(nodes: 1, seed: 1)
                .WithServices((_, services) => services.AddRaft(_ => { }).AddStateMachine(machine).ServeClients());
            using var cluster = new SimulatedCluster(options, new TestScheduler());

            var refusal = Assert.ThrowsAny<Exception>(() => cluster.Start().RunFor(TimeSpan.FromSeconds(1))).GetBaseException().Message;

            Assert.Matches($@"as JSON: \(*{path}", refusal);
            Assert.Contains(remedy, refusal, StringComparison.Ordinal);
        }
    }

    private union NumberOrText(int, string);

    [JsonDerivedType(typeof(Card), "card")]
    internal closed record Payment
    {
        public sealed record Card(string Number) : Payment;
    }

    internal closed record Delivery
    {
        public sealed record Post(string Street) : Delivery;
    }

    [JsonPolymorphic(InferClosedTypePolymorphism = true)]
    internal closed record Wrapping
    {
        public sealed record Paper(string Color) : Wrapping;
    }

    private sealed record Shape<T>(T Value, Func<T, string> Show, bool IsMutable, JsonSerializerOptions? Options) : IShape
    {
        public bool IsRefusedByDefault { get; init; } = Options is not null;

        public async Task CheckAsync()
        {
            if (IsRefusedByDefault) AssertRefusedEverywhere<T>("JsonConverter");
            new Journey<T>(Value, Show, Options, IsMutable).Simulate();

            var data = Directory.CreateTempSubdirectory("rxraft-");
            await new Journey<T>(Value, Show, Options, IsMutable).RunAsync(data.FullName).WaitAsync(TimeSpan.FromMinutes(3));
            data.Delete(recursive: true);
        }
    }

    /// <summary>Has one command, with a member and a result of the given types.</summary>
    private sealed class Idle<TState, TMember, TResult>(params RaftQuery[] queries)
        : RaftStateMachine<TState>(commandTypes: [typeof(Ignore)])
    {
        public override TState InitialState => default!;

        public override bool AllowsMutableTypes => true;

        public override IEnumerable<RaftQuery> Queries => queries;

        [RaftCommand("ignore")]
        private sealed record Ignore(TMember Value) : ICommand<TState, TResult>
        {
            public (TState, TResult) Apply(TState state, ApplyContext context) => (state, default!);
        }
    }

    private sealed class Converter<T, TJson>(Func<T, TJson> write, Func<TJson, T> read) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            read(JsonSerializer.Deserialize<TJson>(ref reader, options)!);

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, write(value), options);
    }
}
