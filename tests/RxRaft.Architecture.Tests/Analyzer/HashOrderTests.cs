using System.Threading.Tasks;
using static RxRaft.Architecture.AnalyzedProject;

namespace RxRaft.Architecture;

/// <summary>The analyzer reports the enumeration of a hash collection only if its order reaches the outcome.</summary>
public sealed class HashOrderTests
{
    private const string Loop = "foreach (var item in state.Items.Values) ";

    private const string Json = "System.Text.Json.Serialization.";

    private const string Helpers = """
        § static class R
        {
            public static IEnumerable<Item> GetCheap(State state) => state.Items.Values.Where(item => item.Price < 5);
            public static IEnumerable<string> GetNames(State state) { foreach (var item in state.Items.Values) yield return item.Name; }
            public static IEnumerable<string> Trim(IEnumerable<string> names) => names.Select(name => name.Trim());
            extension(IEnumerable<string> names)
            {
                public string Top => names.First();
                public IEnumerable<string> Arrange() => names.Order();
            }
            public static State Mail(this State state, string to) => state with { Mails = state.Mails.Add(to, default) };
            public static Outbox<string> Send(Outbox<string> mails, string to) => mails.Add(to, default);
            public static Outbox<string> Drop(Outbox<string> mails, string key) => mails.Remove(key);
            public static string ToJson<T>(T value) => JsonSerializer.Serialize(value);
            public static State Note(this State state, Item item) =>
                state with { Items = state.Items.SetItem(item.Name, item with { Notes = item.Notes.Add(item.Name) }) };
        }
        """;

    [Theory]
    [InlineData("state.Tags.First()", "state.Tags.Order(StringComparer.Ordinal).First()")]
    [InlineData("state.Items.Keys.First()", "state.Sorted.Keys.First()")]
    [InlineData("state.Log.ToImmutableHashSet().First()", "state.Log.Distinct().First()")]
    [InlineData("var set = new HashSet<string>(state.Log); return (state, set.Last());", "new HashSet<string>(state.Log).Count")]
    [InlineData("state.Items.Values.First(item => item.Price == 0)", "state.Items.Values.First(item => item.Name == Name)")]
    [InlineData(
        "state.Items.Values.Where(i => i.Price > 0).First()", "state.Items.Values.Where(i => i.Name == Name).Select(i => 1).First()")]
    [InlineData("state.Tags.FirstOrDefault(tag => tag.Length > 1)", "state.Tags.FirstOrDefault(tag => tag.Length > 1) is not null")]
    [InlineData("state.Tags.Take(2).ToImmutableHashSet()", "state.Tags.Where(tag => tag != \"\").ToImmutableHashSet()")]
    [InlineData("string.Join(',', state.Tags)", "string.Join(',', state.Tags.ToImmutableSortedSet(StringComparer.Ordinal))")]
    [InlineData("state.Items.Values.Sum(item => item.Weight)", "state.Items.Values.Sum(item => item.Price)")]
    [InlineData("state.Tags.Select((tag, i) => (tag, i)).ToDictionary()", "state.Tags.Select(tag => (tag, 1)).ToDictionary()")]
    [InlineData("state.Tags.ToArray()[0]", "state.Tags.ToArray().Length")]
    [InlineData("state.Map.Keys.First()", "state.Map.Keys.Count()")]
    [InlineData("(from tag in state.Tags select tag).ToList()", "(from tag in state.Tags orderby tag select tag).ToList()")]
    [InlineData("state.Tags.Except(state.Log.AsEnumerable()).ToList()", "state.Log.Except(state.Tags.AsEnumerable()).ToList()")]
    [InlineData("state.Log.SelectMany(_ => state.Tags).ToList()", "state.Log.SelectMany(_ => state.Tags).Count()")]
    [InlineData("state.Tags.ToImmutableList()", "state.Tags.ToImmutableList().Sort(StringComparer.Ordinal)")]
    [InlineData("state?.Tags.ToList()?.First()", "state?.Tags.ToList()?.Count")]
    [InlineData("state.Tags.Skip(1).Any(tag => tag == Name)", "state.Tags.Skip(1).Any()")]
    [InlineData("state.Tags.Count > 0 ? state.Tags.First() : null", "state.Tags.Count == 1 ? state.Tags.First() : null")]
    [InlineData("state.Tags.First(tag => tag != Name)", "state.Items.Values.First(item => item.Notes.Contains(Name))")]
    [InlineData("new Queue<string>(state.Tags).Dequeue()", "new Queue<string>(state.Tags).Count")]
    [InlineData(
        "state.Tags.Join(state.Log, a => a, b => b, (a, _) => a).ToList()",
        "state.Log.Join(state.Tags, a => a, b => b, (a, _) => a).ToList()")]
    [InlineData("ImmutableHashSet.Create(Name).First()", "ImmutableHashSet.Create(Guid.Empty).First()")]
    [InlineData("new HashSet<int> { 1 }.First()", "ImmutableHashSet.Create(1).First()")]
    public Task Order_in_an_expression_is_reported(string faulty, string correct) => AssertFindsAsync(110, faulty, correct);

    [Theory]
    [InlineData("state = state with { Log = [.. state.Tags] };", "state = state with { Tags = [.. state.Items.Keys] };")]
    [InlineData(
        "state = state with { Log = state.Log.AddRange(state.Tags) };", "state = state with { Log = state.Log.RemoveRange(state.Tags) };")]
    [InlineData("new Item(Name, 0, 0, state.Tags.ToImmutableList())", "new Item(Name, state.Tags.Count(tag => tag != Name), 0, [])")]
    [InlineData("var all = state.Tags.ToList(); return (state, all);", "var all = state.Tags.ToList(); all.Sort(); return (state, all);")]
    [InlineData("state.Items.Keys", "(IReadOnlyCollection<string>)state.Tags")]
    [InlineData(
        "var all = state.Tags.AsEnumerable(); all = all.Distinct(); return (state, all.Take(2));",
        "var all = state.Tags.AsEnumerable(); all = all.Order(); return (state, all.Take(2));")]
    [InlineData(
        "var tag = state.Tags.FirstOrDefault(); return (state, tag);",
        "var tag = state.Tags.FirstOrDefault(); return (state, tag is { });")]
    public Task Stored_order_is_reported(string faulty, string correct) => AssertFindsAsync(110, faulty, correct);

    [Theory]
    [InlineData(Loop + "if (item.Price > 0) return (state, item);", Loop + "if (item.Price > 0) return (state, true);")]
    [InlineData(Loop + "if (item.Name != \"\") return (state, item);", Loop + "if (item.Name == Name) return (state, item);")]
    [InlineData(
        "Item last = null; " + Loop + "last = item; return (state, last);",
        "var max = 0; " + Loop + "if (item.Price > max) max = item.Price; return (state, max);")]
    [InlineData(
        "var names = new List<string>(); " + Loop + "names.Add(item.Name); return (state, names);",
        "var names = new List<string>(); " + Loop + "names.Add(item.Name); return (state, state.Items.RemoveRange(names));")]
    [InlineData(
        Loop + "state = state with { Log = state.Log.Add(item.Name) };", Loop + "state = state with { Tags = state.Tags.Add(item.Name) };")]
    [InlineData(
        "var n = 0; var ids = state.Map; " + Loop + "ids = ids.Add(item.Name, ++n); return (state, ids);",
        "var n = 0; " + Loop + "{ n += item.Price; if (n > 9) return (state, false); } return (state, n);")]
    [InlineData(
        "var left = 9; var tags = state.Tags; " + Loop + "{ if (left-- == 0) break; tags = tags.Add(item.Name); }",
        "var isFound = false; " + Loop + "if (item.Price > 0) { isFound = true; break; }")]
    [InlineData(
        "var text = \"\"; " + Loop + "text += item.Name; return (state, text);", "var sum = 0m; " + Loop + "sum = sum + item.Price;")]
    [InlineData(
        "var text = new StringBuilder(); " + Loop + "text.Append(item.Name); return (state, text.ToString());", Loop + "{ _ = item; }")]
    [InlineData(Loop + "state = state.Mail(item.Name);" + Helpers, Loop + "state = state.Note(item);" + Helpers)]
    [InlineData(
        "state.Tags.Aggregate(state, (s, tag) => s.Mail(tag))" + Helpers,
        "state.Items.Values.Aggregate(state, (s, i) => s.Note(i))" + Helpers)]
    [InlineData(
        Loop + "state = state with { Log = [.. state.Log, item.Name] };",
        Loop + "state = state with { Tags = [.. state.Tags, item.Name] };")]
    [InlineData(
        Loop + "if (item.Price > 0) { state = state.Note(item); break; }" + Helpers,
        Loop + "if (item.Name == Name) { state = state.Note(item); break; }" + Helpers)]
    [InlineData(
        "var stock = new Item(Name, 9, 0, []); " + Loop + "if (item.Price < stock.Price) stock = stock with { Price = stock.Price - 1 };",
        "var stock = new Item(Name, 9, 0, []); " + Loop + "stock = stock with { Price = stock.Price - item.Price };")]
    public Task Order_in_a_loop_is_reported(string faulty, string correct) => AssertFindsAsync(110, faulty, correct);

    [Theory]
    [InlineData(
        "state.Tags.Aggregate(state.Mails, (mails, tag) => mails.Add(tag, context))",
        "state.Tags.Order(StringComparer.Ordinal).Aggregate(state.Mails, (mails, tag) => mails.Add(tag, context))")]
    [InlineData("state.Tags.Aggregate(state.Mails, R.Send)", "state.Tags.Aggregate(state.Mails, R.Drop)")]
    [InlineData("state.Tags.Aggregate(state, R.Mail)", "state.Log.Aggregate(state, R.Mail)")]
    [InlineData(
        "state.Map.Fold(state.Mails, (mails, n) => mails.Add($\"{n}\", context))",
        "state.Map.Fold(state.Mails, (mails, _) => mails.Add(Name, context))")]
    [InlineData(
        "state.Map.Keys.FoldBack(state.Mails, (mails, key) => R.Send(mails, key))",
        "state.Map.Keys.FoldBack(state.Mails, (mails, key) => R.Drop(mails, key))")]
    [InlineData(
        "var mails = state.Mails; " + Loop + "mails = R.Send(mails, item.Name); state = state with { Mails = mails };",
        "var mails = state.Mails; " + Loop + "mails = R.Drop(mails, item.Name); state = state with { Mails = mails };")]
    [InlineData(
        "var mails = state.Mails; " + Loop + "mails = mails.Add(item.Name, context); state = state with { Mails = mails };",
        "var mails = state.Mails; " + Loop + "mails = mails.Remove(item.Name); state = state with { Mails = mails };")]
    public Task Fold_into_an_outbox_is_reported(string faulty, string correct) =>
        AssertFindsAsync(110, faulty + Helpers, correct + Helpers);

    [Theory]
    [InlineData("JsonSerializer.Serialize(state.Tags)", "JsonSerializer.Serialize(state.Tags.Order(StringComparer.Ordinal))")]
    [InlineData("JsonSerializer.SerializeToUtf8Bytes(state.Items)", "JsonSerializer.SerializeToUtf8Bytes(state.Sorted)")]
    [InlineData("JsonSerializer.Serialize(state.Items.Keys)", "JsonSerializer.Serialize(ImmutableHashSet.Create(1, 2))")]
    [InlineData("JsonSerializer.Serialize(state)", "JsonSerializer.Deserialize<State>(JsonSerializer.Serialize(state))")]
    [InlineData("JsonSerializer.SerializeToElement(state.Map)", "JsonSerializer.Serialize(state.Map).Length")]
    [InlineData("JsonSerializer.Serialize(new { state.Tags })", "JsonSerializer.Serialize(new { state.Tags.Count })")]
    [InlineData(
        "var json = JsonSerializer.Serialize(state.Tags); return (state, json);",
        "var json = JsonSerializer.Serialize(state.Tags); return (state, json.Length);")]
    [InlineData(
        "JsonSerializer.Serialize(new M(state.Tags)) § record M(IEnumerable<string> To);",
        "JsonSerializer.Serialize(new M(state.Tags)) § record M(IEnumerable<string> To) "
        + "{ public IEnumerable<string> To { get; } = To.Order(); }")]
    [InlineData("R.ToJson(state.Tags)" + Helpers, "R.ToJson(state.Log)" + Helpers)]
    [InlineData(
        "JsonSerializer.Serialize(state.Items.ToDictionary())",
        "JsonSerializer.Serialize(state.Items.OrderBy(pair => pair.Key, StringComparer.Ordinal).ToDictionary())")]
    [InlineData(
        "var body = new Dictionary<string, object> { [Name] = state.Tags }; return (state, JsonSerializer.Serialize(body));",
        "var body = new Dictionary<string, object> { [Name] = state.Log }; return (state, JsonSerializer.Serialize(body));")]
    [InlineData(
        "JsonSerializer.Serialize(new Mail(state.Tags)) § record Mail(IEnumerable<string> To);",
        "JsonSerializer.Serialize(new Mail(state.Sorted)) § record Mail(IReadOnlyDictionary<string, Item> Items);")]
    [InlineData(
        "JsonSerializer.Serialize(new Mail()) § class Mail { public ImmutableHashSet<string> To => []; }",
        "JsonSerializer.Serialize(new Mail()) § class Mail { [" + Json + "JsonIgnore] public ImmutableHashSet<string> To => []; }")]
    [InlineData(
        "JsonSerializer.Serialize(state.Tags, JsonSerializerOptions.Web)",
        "JsonSerializer.Serialize(state.Tags, JsonSerializerOptions.Web) § abstract class Sorter : "
        + Json + "JsonConverter<ImmutableHashSet<string>>;")]
    public Task Json_of_a_hash_collection_is_reported(string faulty, string correct) => AssertFindsAsync(110, faulty, correct);

    [Theory]
    [InlineData("shop.Prices", 1)]
    [InlineData("shop", 1)]
    [InlineData("Prices", 0)]
    [InlineData("this", 0)]
    public async Task Json_of_a_dictionary_behind_an_interface_is_reported_in_a_state_but_not_in_a_command(string value, int count) =>
        Assert.Equal(count, (await FindMessagesAsync($$"""
            record Shop(IReadOnlyDictionary<string, int> Prices);
            record C(IReadOnlyDictionary<string, int> Prices) : ICommand<Shop, string>
            {
                public (Shop, string) Apply(Shop shop, ApplyContext context) => (shop, JsonSerializer.Serialize({{value}}));
            }
            """)).Length);

    [Theory]
    [InlineData("R.GetCheap(state).First()", "R.GetCheap(state).Count()")]
    [InlineData("R.GetNames(state).ToList()", "R.GetNames(state).Order().ToList()")]
    [InlineData("R.Trim(state.Tags).First()", "(R.Trim(state.Tags).Any(), R.Trim(state.Log).First())")]
    [InlineData("state.Tags.AsEnumerable().Top", "state.Tags.AsEnumerable().Arrange().ToList()")]
    public Task Order_is_followed_through_calls(string faulty, string correct) =>
        AssertFindsAsync(110, faulty + Helpers, correct + Helpers);

    [Theory]
    [InlineData("state.Items.Count + state.Items.Count(pair => pair.Value.Price > 0)")]
    [InlineData("state.Items.Any(pair => pair.Key == Name) && state.Items.Values.All(item => item.Price > 0)")]
    [InlineData("state.Items.Values.Max(item => item.Price) + state.Items.Values.Average(item => item.Price)")]
    [InlineData("state.Items.GetValueOrDefault(Name).Notes.First()")]
    [InlineData("state.Items.Values.GroupBy(item => item.Price).ToImmutableDictionary(group => group.Key, group => group.Count())")]
    [InlineData("state.Items.RemoveRange(state.Items.Where(pair => pair.Value.Price == 0).Select(pair => pair.Key).ToList())")]
    [InlineData("T.Table.First().Key § static class T { public static readonly Dictionary<string, int> Table = new() { [\"a\"] = 1 }; }")]
    public async Task Use_without_order_is_not_reported(string code) => Assert.Empty(await FindMessagesAsync(InApply(code)));
}
