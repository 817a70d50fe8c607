using System.Linq;
using System.Threading.Tasks;
using static RxRaft.Architecture.AnalyzedProject;

namespace RxRaft.Architecture;

/// <summary>Where the analyzer begins, what it follows, and how it tells the user.</summary>
public sealed class CallPathTests
{
    private const string Now = "DateTime.UtcNow";

    private const string Clocks = """
        interface IClock { DateTime Now { get; } }
        class SystemClock : IClock { public DateTime Now => NOW; }
        class FixedClock(DateTime now) : IClock { public DateTime Now => now; }
        static class R { public static DateTime Read(IClock clock) => clock.Now; }
        """;

    /// <summary>The correct twin of each case has a constant in place of the clock.</summary>
    [Theory]
    [InlineData("R.A() § static class R { public static object A() => B(); static object B() => NOW; }", "'R.A' -> 'R.B'")]
    [InlineData("new O() § class O { DateTime at; public O() => at = NOW; }", "'new O'")]
    [InlineData("new O() § record O { public DateTime At { get; init; } = NOW; }", "'new O' -> 'O.At'")]
    [InlineData("new O(1) § class B { DateTime at = NOW; } class O(int n) : B;", "'new O' -> 'B.at'")]
    [InlineData("new O() § class B { public B() => _ = NOW; } class O : B;", "'new B'")]
    [InlineData("new O() § record B(DateTime At); record O() : B(NOW);", "'new O'")]
    [InlineData("new O() § record O(DateTime At) { public O() : this(NOW) { } }", "'new O'")]
    [InlineData(
        "R.Make<O>() § class O { DateTime at = NOW; } class R { public static T Make<T>() where T : new() => new T(); }",
        "'new O' -> 'O.at'")]
    [InlineData("new O().At § class O { [System.Text.Json.Serialization.JsonIgnore] public DateTime At { get; } = NOW; }", "'O.At'")]
    [InlineData("new O().IsLate § class O { public bool IsLate => NOW > default(DateTime); }", "'O.IsLate'")]
    [InlineData("new O() is { IsLate: true } § class O { public bool IsLate { get { return NOW.Year > 1; } } }", "'O.IsLate'")]
    [InlineData("new O() with { N = 1 } § record O { DateTime at; public int N { init => at = NOW; } }", "'O.N'")]
    [InlineData("new O()[1] § class O { public object this[int i] => NOW; }", "'O.this[]'")]
    [InlineData("R.Start § static class R { public static readonly DateTime Start = NOW; }", "'R.Start'")]
    [InlineData("R.Start § static class R { public static DateTime Start { get; } static R() { Start = NOW; } }", "'R.Start'")]
    [InlineData("R.Read() § static class R { public static readonly Func<DateTime> Read = () => NOW; }", "'R.Read'")]
    [InlineData("state.Log.Select(R.Stamp).ToList() § static class R { public static object Stamp(string s) => NOW; }", "'R.Stamp'")]
    [InlineData("state.Log.Select(_ => NOW).ToList()", "")]
    [InlineData("object Read() => NOW; return (state, Read());", "'Read'")]
    [InlineData("new O() + 1 § class O { public static object operator +(O o, int n) => NOW; }", "'O.operator +'")]
    [InlineData("O o = 1; § record O(DateTime At) { public static implicit operator O(int n) => new(NOW); }", "'O.implicit operator O'")]
    [InlineData("Name.Stamp() § static class R { public static object Stamp(this string s) => NOW; }", "'R.Stamp'")]
    [InlineData("Name.Stamp § static class R { extension(string s) { public object Stamp => NOW; } }", "'R.Stamp'")]
    [InlineData(
        "var (a, b) = new O(); § class O { public void Deconstruct(out object a, out object b) => a = b = NOW; }", "'O.Deconstruct'")]
    [InlineData("$\"{new O()}\" § class O { public override string ToString() => $\"{NOW}\"; }", "'O.ToString'")]
    [InlineData("using var o = new O(); § class O : IDisposable { public void Dispose() => _ = NOW; }", "'O.Dispose'")]
    [InlineData(
        "foreach (var x in new O()) { _ = x; } § class O { public IEnumerator<object> GetEnumerator() { yield return NOW; } }",
        "'O.GetEnumerator'")]
    [InlineData(
        "state.Log.Sort(new C()) § class C : IComparer<string> { public int Compare(string a, string b) => NOW.Day; }", "'C.Compare'")]
    [InlineData("O o = [1]; § class O : List<int> { public O() => _ = NOW; }", "'new O'")]
    [InlineData("O o = [with(2), 1]; § class O : List<int> { DateTime at = NOW; public O(int size) { } }", "'new O' -> 'O.at'")]
    [InlineData("R.Read(new SystemClock()) §" + Clocks, "'R.Read' -> 'SystemClock.Now'")]
    [InlineData(
        "B b = new O(); b.F(); § class B { public virtual void F() { } } class O : B { public override void F() => _ = NOW; }", "'O.F'")]
    [InlineData(
        "R.F(new O()) § interface I { object F(); } struct O : I { object I.F() => NOW; } class R { public static object "
        + "F<T>(T t) where T : I => t.F(); }",
        "'R.F' -> 'O.F'")]
    [InlineData("new O().F() § partial " + "class O { public partial object F(); public partial object F() => NOW; }", "'O.F'")]
    public async Task Path_is_followed_and_shown(string code, string path)
    {
        var through = path == "" ? "" : $" through {path}";

        Assert.Equal(
            [$"RXRAFT101: 'Confirm.Apply' reaches '{Now}'{through}. Use context.WallClock, or context.ElapsedTime for a duration."],
            await FindMessagesAsync(InApply(WithClock(code))));
        Assert.Empty(await FindMessagesAsync(InApply(code.Replace("NOW", "DateTime.UnixEpoch", StringComparison.Ordinal))));
    }

    [Theory]
    [InlineData("R.Read(new FixedClock(context.WallClock.UtcDateTime)) § class Endpoint { object o = new SystemClock(); }" + Clocks)]
    [InlineData("R.A() § static class R { public static int A() => 1; public static object ForEndpoints() => NOW; }")]
    [InlineData("R.A § static class R { public static readonly int A = 1; public static readonly DateTime Start = NOW; }")]
    [InlineData("object Unused() => NOW;")]
    [InlineData("new O { At = default } § record O { public DateTime At { get; init; } = NOW; }")]
    [InlineData("new O(default) § class O { DateTime at = NOW; public O(DateTime time) { at = time; } }")]
    [InlineData("default(O) with { N = 1 } § record O(int N) { public DateTime At { get; init; } = NOW; }")]
    [InlineData("new O(1) § class O { public O(int n) { } public O() => _ = NOW; public bool IsLate => NOW.Year > 1; }")]
    [InlineData("new O() § class O { [System.Text.Json.Serialization.JsonIgnore] public DateTime Loaded { get; } = NOW; }")]
    [InlineData("R.A(3) § static class R { public static int A(int n) => n == 0 ? 0 : A(n - 1); }")]
    public async Task Code_that_Apply_does_not_run_is_ignored(string code) =>
        Assert.Empty(await FindMessagesAsync(InApply(WithClock(code))));

    [Theory]
    [InlineData("public override object InitialState => NOW;", "'M.InitialState'")]
    [InlineData("public override object InitialState { get; } = NOW;", "'M.InitialState'")]
    [InlineData("public override RaftTimer<object>? GetNextTimer(object state) => At(NOW, null);", "'M.GetNextTimer'")]
    [InlineData("public override object UpgradeState(object state, int level) => NOW;", "'M.UpgradeState'")]
    [InlineData("public override object ApplyRestore(object state, bool isClone, ApplyContext context) => NOW;", "'M.ApplyRestore'")]
    [InlineData("public override (object, T) Apply<T>(object s, ICommand<object, T> c, ApplyContext x) => (NOW, default);", "'M.Apply'")]
    [InlineData("static readonly RaftQuery<object, object> Q = new(\"late\", _ => NOW);", "The query 'late'")]
    [InlineData(
        "static object Q => new RaftQuery<object, int, object>(\"late\", F); static object F(object s, int n) => NOW;", "The query 'late'")]
    [InlineData("static FeedFilter<object, int> Q = new(\"late\", (s, _) => s, (_, _, n) => NOW.Day > n);", "The query 'late'")]
    [InlineData("record R { static readonly TableIndex<R, DateTime> I = new(_ => NOW); }", "An index of 'R'")]
    [InlineData("class Q() : RaftQuery<object, int, object>(\"late\", (_, _) => NOW);", "The query 'late'")]
    [InlineData(
        "class C : ICommand<int, object> { (int, object) ICommand<int, object>.Apply(int s, ApplyContext c) => (s, NOW); }", "'C.Apply'")]
    public async Task All_that_a_node_calls_is_checked(string member, string subject) => Assert.StartsWith(
        $"RXRAFT101: {subject} reaches '{Now}'",
        Assert.Single(await FindMessagesAsync($"abstract class M : RaftStateMachine<object> {{ {WithClock(member)} }}")),
        StringComparison.Ordinal);

    [Fact]
    public async Task Code_without_a_context_gets_a_remedy_that_it_can_follow() => Assert.EndsWith(
        "Take the time from an argument, or let a command store context.WallClock in the state.",
        Assert.Single(await FindMessagesAsync($"class M : RaftStateMachine<object> {{ public override object InitialState => {Now}; }}")),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("record C(IClock Clock) : ICommand<int, object> { public (int, object) Apply(int s, ApplyContext c) => (s, Clock.Now); }")]
    [InlineData("class M(IClock clock) : RaftStateMachine<object> { public override object InitialState => clock.Now; }")]
    public async Task Object_from_outside_may_have_any_of_the_projects_classes(string source) => Assert.Contains(
        "through 'SystemClock.Now'", Assert.Single(await FindMessagesAsync(source, WithClock(Clocks))), StringComparison.Ordinal);

    [Theory]
    [InlineData("union Shop(Rule, int); record Rule : IRule { public object Get() => NOW; }", "s.Value")]
    [InlineData("record Shop(Base<int> B); closed record Base<T>; record Rule<T> : Base<T>, IRule { public object Get() => NOW; }", "s.B")]
    public async Task State_may_have_any_case_of_its_unions(string types, string rule) => Assert.Contains(
        ".Get'",
        Assert.Single(await FindMessagesAsync(WithClock(types), $$"""
            interface IRule { object Get(); }
            record C : ICommand<Shop, object> { public (Shop, object) Apply(Shop s, ApplyContext c) => (s, ((IRule){{rule}}).Get()); }
            """)),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("class M : RaftStateMachine<int> { int calls; public override int InitialState => ++calls; }")]
    [InlineData(
        "class M(P p) : RaftStateMachine<int> { public override int InitialState => p.Price; } class P { public int Price; "
        + "void F() => Price++; }")]
    public async Task Data_in_the_state_machine_itself_is_reported(string source) =>
        Assert.StartsWith("RXRAFT109", Assert.Single(await FindMessagesAsync(source)), StringComparison.Ordinal);

    [Fact]
    public async Task Defaults_of_a_command_run_at_its_caller() => Assert.Empty(await FindMessagesAsync("""
        record Open : ICommand<Guid, bool>
        {
            public Guid Id { get; init; } = Guid.NewGuid();
            public (Guid, bool) Apply(Guid state, ApplyContext context) => (Id, true);
        }
        """));

    [Fact]
    public async Task Mistake_is_reported_once_where_it_is_written()
    {
        const string Other = "class M : RaftStateMachine<object> { public override object InitialState => R.A(); }";

        var warnings = await AnalyzeAsync(InApply("(R.A(), R.A())"), Other, $"class R {{ public static object A() => {Now}; }}");

        var place = Assert.Single(warnings).Location;
        Assert.Equal(("File2.cs", Now), (place.SourceTree!.FilePath, place.SourceTree.GetText().ToString(place.SourceSpan)));
    }

    [Fact]
    public async Task Generated_code_is_reported_at_its_caller()
    {
        const string Generated = "// <auto-generated/>\nclass Id { static int n; public static object New() => "
            + "(++n, AppContext.GetData(\"timeout\"), Guid.NewGuid()); }";

        var warning = Assert.Single(await AnalyzeAsync(InApply("Id.New()"), Generated));

        Assert.Equal(("RXRAFT103", "File0.cs"), (warning.Id, warning.Location.SourceTree!.FilePath));
    }

    [Theory]
    [InlineData("#pragma warning " + "disable RXRAFT101\n")]
    [InlineData("[System.Diagnostics.CodeAnalysis.SuppressMessage(\"Reliability\", \"RXRAFT101\")]")]
    public async Task Warning_can_be_suppressed(string suppression) =>
        Assert.Empty(await FindMessagesAsync(InApply("R.A()"), $"{suppression} class R {{ public static object A() => {Now}; }}"));

    [Fact]
    public async Task Domain_in_a_project_of_its_own_is_checked_on_request()
    {
        const string Domain = """
            public class Order
            {
                DateTime created = DateTime.UtcNow;
                public Guid Confirm() => Guid.NewGuid();
                public IEnumerable<string> GetTags(ImmutableHashSet<string> tags) => tags.Where(tag => tag != "");
                public override int GetHashCode() => HashCode.Combine(created);
            }
            """;

        Assert.Empty(await FindMessagesAsync(Domain));
        Assert.Equal(
            ["RXRAFT101: 'new Order' reaches 'DateTime.UtcNow'", "RXRAFT103: 'Order.Confirm' reaches 'Guid.NewGuid'"],
            (await FindMessagesAsync("// domain\n" + Domain)).Select(message => message.Split(". ")[0]));
    }

    [Fact]
    public async Task Class_in_an_excluded_file_is_not_passed_to_the_domain()
    {
        const string Domain =
            "// domain\ninterface IClock { DateTime Now { get; } } class R { public DateTime A(IClock clock) => clock.Now; }";
        const string Clock = $"class SystemClock : IClock {{ public DateTime Now => {Now}; }}";

        Assert.Single(await FindMessagesAsync(Domain, Clock));
        Assert.Empty(await FindMessagesAsync(Domain, "// excluded\n" + Clock));
    }

    private static string WithClock(string code) => code.Replace("NOW", Now, StringComparison.Ordinal);
}
