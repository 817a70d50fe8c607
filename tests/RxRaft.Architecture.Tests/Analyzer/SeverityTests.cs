using System.Threading.Tasks;
using Microsoft.CodeAnalysis;
using static RxRaft.Architecture.AnalyzedProject;

namespace RxRaft.Architecture;

/// <summary>A clock, a random number or a new id is an error, unless the program may be sound.</summary>
public sealed class SeverityTests
{
    private const string Machine = "abstract class M(TimeProvider time) : RaftStateMachine<object>";

    private const string Clocks = """
        interface IClock { DateTime Now { get; } }
        class SystemClock : IClock { public DateTime Now => DateTime.UtcNow; }
        """;

    [Theory]
    [InlineData("DateTime.UtcNow")]
    [InlineData("TimeProvider.System.GetUtcNow()")]
    [InlineData("var watch = Stopwatch.StartNew(); return (state, watch.Elapsed);")]
    [InlineData("Random.Shared.Next()")]
    [InlineData("new Random().Next()")]
    [InlineData("Guid.NewGuid()")]
    [InlineData("state.Items.ContainsKey(Name) ? Guid.NewGuid() : default")]
    [InlineData("state.Log.Select(_ => Guid.NewGuid()).ToList()")]
    [InlineData("new O() § record O { public Guid Id { get; init; } = Guid.NewGuid(); }")]
    [InlineData("R.IsLate(state) § class R { public static bool IsLate(State s) => s.Log.Count > 0 && DateTime.UtcNow.Day > 9; }")]
    [InlineData("IClock clock = new SystemClock(); return (state, clock.Now); §" + Clocks)]
    public Task Hazard_in_Apply_is_an_error(string code) => AssertSeverityAsync(DiagnosticSeverity.Error, InApply(code));

    [Theory]
    [InlineData("public override object InitialState => Guid.NewGuid();")]
    [InlineData("public override object UpgradeState(object state, int level) => time.GetUtcNow();")]
    [InlineData("public override RaftTimer<object>? GetNextTimer(object state) => At(DateTime.UtcNow, null);")]
    public Task Hazard_in_other_replicated_code_is_an_error(string member) =>
        AssertSeverityAsync(DiagnosticSeverity.Error, $"{Machine} {{ {member} }}");

    [Fact]
    public Task Hazard_in_a_declared_domain_is_an_error() =>
        AssertSeverityAsync(DiagnosticSeverity.Error, "// domain\nclass Order { public Guid Confirm() => Guid.NewGuid(); }");

    [Fact]
    public Task Other_hazard_is_a_warning() => AssertSeverityAsync(DiagnosticSeverity.Warning, InApply("Environment.MachineName"));

    [Fact]
    public Task Clock_in_a_query_is_a_warning() => AssertSeverityAsync(
        DiagnosticSeverity.Warning, "class Q { static readonly RaftQuery<object, object> Late = new(\"late\", _ => DateTime.UtcNow); }");

    [Theory]
    [InlineData("public static object A(string id) => id ?? $\"{Guid.NewGuid()}\";")]
    [InlineData("public static object A(string id) => string.IsNullOrEmpty(id) ? B() : id; static object B() => Guid.NewGuid();")]
    [InlineData("public static object A(string id) { if (id is not null) return id; return Guid.NewGuid(); }")]
    [InlineData("public static object A(string id, bool isNew = false) => isNew ? Guid.NewGuid() : id;")]
    public Task Branch_that_a_caller_chooses_is_a_warning(string members) =>
        AssertSeverityAsync(DiagnosticSeverity.Warning, InApply($"R.A(Name) § class R {{ {members} }}"));

    [Fact]
    public Task Hazard_is_an_error_if_one_of_its_paths_is_certain() => AssertSeverityAsync(DiagnosticSeverity.Error, InApply("""
        (R.A(Name), R.B()) § class R
        {
            public static object A(string id) => id ?? New();
            public static object B() => C();
            static object C() => New();
            static object New() => Guid.NewGuid();
        }
        """));

    [Fact]
    public Task Initializer_that_may_be_replaced_is_a_warning() => AssertSeverityAsync(
        DiagnosticSeverity.Warning,
        InApply("new O() with { Id = default } § record O { public Guid Id { get; init; } = Guid.NewGuid(); }"));

    [Fact]
    public Task Stored_function_is_a_warning() => AssertSeverityAsync(
        DiagnosticSeverity.Warning, InApply("new O(1, () => DateTime.UtcNow).N § record O(int N, Func<DateTime> ForEndpoints);"));

    [Theory]
    [InlineData("var now = R.Now(); Console.WriteLine(now); § class R { public static DateTime Now() => DateTime.UtcNow; }")]
    [InlineData("R.LastCommand = DateTime.UtcNow; § class R { public static DateTime LastCommand; }")]
    [InlineData(
        "using var timer = new T(); § class T : IDisposable { long start = Stopwatch.GetTimestamp(); "
        + "public void Dispose() => Console.WriteLine(Stopwatch.GetElapsedTime(start)); }")]
    public Task Value_that_may_be_only_for_monitoring_is_a_warning(string code) =>
        AssertSeverityAsync(DiagnosticSeverity.Warning, InApply(code));

    [Fact]
    public Task Clock_that_a_caller_passes_is_a_warning() =>
        AssertSeverityAsync(DiagnosticSeverity.Warning, "// domain\nclass Order { public object Pay(TimeProvider t) => t.GetUtcNow(); }");

    [Fact]
    public Task Class_that_the_state_machine_only_may_hold_is_a_warning() => AssertSeverityAsync(
        DiagnosticSeverity.Warning,
        InApply("IClock clock = new FixedClock(default); return (state, clock.Now); § record FixedClock(DateTime Now) : IClock;" + Clocks),
        "abstract class M(IClock forOutbox) : RaftStateMachine<object>;");

    [Fact]
    public Task Method_that_the_created_class_overrides_is_a_warning() => AssertSeverityAsync(DiagnosticSeverity.Warning, InApply("""
        Clock clock = new Fixed(); return (state, clock.Now); §
        class Clock { public virtual DateTime Now => DateTime.UtcNow; }
        class Fixed : Clock { public override DateTime Now => default; }
        """));

    private static async Task AssertSeverityAsync(DiagnosticSeverity expected, params string[] files) =>
        Assert.Equal(expected, Assert.Single(await AnalyzeAsync(files)).Severity);
}
