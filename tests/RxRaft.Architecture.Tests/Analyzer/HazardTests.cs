using System.Threading.Tasks;
using static RxRaft.Architecture.AnalyzedProject;

namespace RxRaft.Architecture;

/// <summary>What the analyzer reports. Each faulty line has a correct twin, which must get no warning.</summary>
public sealed class HazardTests
{
    private const string Shared = " § class S { public static readonly List<int> All = []; ";

    private const string FixedTime =
        "§ class Fixed(DateTimeOffset now) : TimeProvider { public override DateTimeOffset GetUtcNow() => now; }";

    [Theory]
    [InlineData("DateTime.UtcNow > DateTime.MaxValue", "context.WallClock > DateTime.MaxValue")]
    [InlineData("DateTimeOffset.Now", "DateTimeOffset.UnixEpoch")]
    [InlineData("DateOnly.FromDateTime(DateTime.Today)", "DateOnly.FromDateTime(context.WallClock.UtcDateTime)")]
    [InlineData("Stopwatch.GetTimestamp()", "Stopwatch.GetElapsedTime(1, 2)")]
    [InlineData("var watch = Stopwatch.StartNew(); return (state, watch.Elapsed);", "return (state, context.ElapsedTime);")]
    [InlineData("Environment.TickCount64", "nameof(Environment.TickCount64)")]
    [InlineData("TimeProvider.System.GetUtcNow()", "((TimeProvider)new Fixed(context.WallClock)).GetUtcNow()" + FixedTime)]
    public Task Clock_is_reported(string faulty, string correct) => AssertFindsAsync(101, faulty, correct);

    [Theory]
    [InlineData("Random.Shared.Next()", "new Random(Name.Length).Next()")]
    [InlineData("new Random().Next()", "new Random(42).Next()")]
    [InlineData("System.Security.Cryptography.RandomNumberGenerator.GetInt32(6)", "System.Security.Cryptography.SHA256.HashData([1])")]
    [InlineData("state.Log.Shuffle().First()", "state.Log.Reverse().First()")]
    public Task Random_number_is_reported(string faulty, string correct) => AssertFindsAsync(102, faulty, correct);

    [Theory]
    [InlineData("Guid.NewGuid()", "Guid.Parse(Name)")]
    [InlineData("Guid.CreateVersion7(context.WallClock)", "new Guid(new byte[16])")]
    [InlineData("Path.GetRandomFileName()", "Path.GetExtension(Name)")]
    public Task New_id_is_reported(string faulty, string correct) => AssertFindsAsync(103, faulty, correct);

    [Theory]
    [InlineData("File.ReadAllText(Name)", "new StringReader(Name).ReadToEnd()")]
    [InlineData("new StreamReader(Name).ReadToEnd()", "new StreamReader(new MemoryStream()).ReadToEnd()")]
    [InlineData("new HttpClient().GetStringAsync(Name).Result", "new Uri(Name).Host")]
    [InlineData("Console.ReadLine();", "Console.WriteLine(Name); Console.Error.WriteLine(Name);")]
    [InlineData("System.Net.Dns.GetHostName()", "System.Net.IPAddress.Parse(Name)")]
    [InlineData("((IServiceProvider)null).GetService(typeof(State))", "typeof(IServiceProvider)")]
    [InlineData("((IRaftClient<State>)null).ProposeAsync(this);", "_ = this with { Name = \"\" };")]
    public Task Input_and_output_are_reported(string faulty, string correct) => AssertFindsAsync(104, faulty, correct);

    [Theory]
    [InlineData("Environment.GetEnvironmentVariable(Name)", "EnvironmentVariableTarget.Process")]
    [InlineData("Environment.MachineName", "Name")]
    [InlineData("((Microsoft.Extensions.Configuration.IConfiguration)null)[Name]", "state.Items[Name]")]
    [InlineData("System.Globalization.CultureInfo.CurrentCulture", "System.Globalization.CultureInfo.InvariantCulture")]
    [InlineData("Activity.Current?.Id", "Activity.Current?.SetTag(Name, 1);")]
    public Task Environment_is_reported(string faulty, string correct) => AssertFindsAsync(105, faulty, correct);

    [Theory]
    [InlineData("Task.Run(() => 1).Result", "Task.FromResult(1).Result")]
    [InlineData("Parallel.For(0, 3, _ => { });", "for (var i = 0; i < 3; i++) { }")]
    [InlineData("state.Log.AsParallel().First()", "state.Log.AsEnumerable().First()")]
    [InlineData("new Thread(() => { }).Start();", "lock (state) { _ = Name; }")]
    public Task Thread_or_task_is_reported(string faulty, string correct) => AssertFindsAsync(106, faulty, correct);

    [Theory]
    [InlineData("context.WallClock.ToLocalTime()", "context.WallClock.ToOffset(TimeSpan.FromHours(2))")]
    [InlineData("context.WallClock.LocalDateTime", "context.WallClock.UtcDateTime")]
    [InlineData("TimeZoneInfo.Local", "TimeZoneInfo.Utc")]
    [InlineData("TimeZoneInfo.FindSystemTimeZoneById(Name)", "TimeZoneInfo.CreateCustomTimeZone(Name, TimeSpan.Zero, Name, Name)")]
    [InlineData("context.WallClock > context.WallClock.Date.AddHours(9)", "context.WallClock > context.WallClock.UtcDateTime.Date")]
    [InlineData("new DateTimeOffset(new DateTime(2027, 1, 1))", "new DateTimeOffset(new DateTime(2027, 1, 1), TimeSpan.Zero)")]
    [InlineData(
        "var day = context.WallClock.Date; return (state, context.WallClock > day);",
        "var day = context.WallClock.UtcDateTime.Date; return (state, context.WallClock > day);")]
    public Task Time_zone_is_reported(string faulty, string correct) => AssertFindsAsync(107, faulty, correct);

    [Theory]
    [InlineData("DateTimeOffset.Parse(Name)", "DateTimeOffset.Parse(Name, null, DateTimeStyles.AssumeUniversal)")]
    [InlineData("DateTimeOffset.Parse(\"2027-03-01\")", "DateTimeOffset.Parse(\"2027-03-01T09:00:00+02:00\")")]
    [InlineData("DateTimeOffset.Parse($\"{Name}T09:00\")", "DateTimeOffset.Parse($\"{Name}T09:00Z\")")]
    [InlineData("DateTimeOffset.Parse(Name).UtcDateTime", "DateTimeOffset.Parse(Name).DateTime")]
    [InlineData("DateTimeOffset.TryParse(Name, out var time) ? time : default", "DateTimeOffset.TryParse(Name, out _)")]
    [InlineData("DateTimeOffset.ParseExact(Name, \"HH:mm'Z'\", null)", "DateTimeOffset.ParseExact(Name, \"HH:mmzzz\", null)")]
    [InlineData("DateTimeOffset.ParseExact(Name, \"s\", null)", "DateTimeOffset.ParseExact(Name, \"O\", null)")]
    [InlineData("DateTimeOffset.ParseExact(Name, [\"u\", \"s\"], null)", "DateTimeOffset.ParseExact(Name, [\"u\", \"R\"], null)")]
    [InlineData("DateTime.Parse(Name)", "DateTime.Parse(Name, null, DateTimeStyles.AdjustToUniversal)")]
    [InlineData("DateTime.Parse(\"2027-03-01T09:00Z\")", "DateTime.Parse(\"2027-03-01T09:00\")")]
    [InlineData(
        "DateTime.Parse(Name, null, DateTimeStyles.AssumeUniversal)",
        "DateTime.Parse(Name, null, DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal)")]
    [InlineData("DateTime.Parse(Name).ToUniversalTime()", "DateTime.Parse(Name + \"Z\").ToUniversalTime()")]
    [InlineData("DateTime.ParseExact(Name, \"O\", null)", "DateTime.ParseExact(Name, \"O\", null, DateTimeStyles.RoundtripKind)")]
    [InlineData("DateTime.ParseExact(Name, \"s\", null) < context.WallClock", "DateTime.ParseExact(Name, \"s\", null)")]
    [InlineData("DateTime.ParseExact(Name, \"s\", null, DateTimeStyles.AssumeLocal)", "DateTime.ParseExact(Name, Name, null)")]
    [InlineData("Convert.ToDateTime(Name)", "DateOnly.Parse(Name)")]
    public Task Parsed_time_is_reported_if_the_local_zone_can_change_it(string faulty, string correct) =>
        AssertFindsAsync(107, faulty, correct);

    [Fact]
    public Task Generator_that_computes_its_own_numbers_is_not_reported() => AssertFindsAsync(
        102,
        "new Dice(1).Next() § class Dice : Random { public Dice(int seed) : base() { } }",
        "new Dice(1).Next() § class Dice : Random { public Dice(int seed) : base() { } protected override double Sample() => 0; }");

    [Theory]
    [InlineData("Name.GetHashCode() % 4", "Name.Length.GetHashCode() % 4")]
    [InlineData("StringComparer.Ordinal.GetHashCode(Name)", "Guid.Empty.GetHashCode()")]
    [InlineData("state.GetHashCode()", "state.Equals(state)")]
    [InlineData(
        "HashCode.Combine(1, 2)", "new[] { new K() }.Distinct() § class K { public override int GetHashCode() => HashCode.Combine(1); }")]
    [InlineData("Name.GetHashCode() == 1", "Name.GetHashCode() == state.Log[0].GetHashCode() && Name == state.Log[0]")]
    public Task Hash_code_is_reported(string faulty, string correct) => AssertFindsAsync(108, faulty, correct);

    [Theory]
    [InlineData("++S.Next § static class S { public static int Next; }", "S.Next++; § static class S { public static int Next; }")]
    [InlineData(
        "S.Max § static class S { public static int Max = 1; static void Set(int max) => Max = max; }",
        "S.Max + S.Min § static class S { public static int Max = 1; public const int Min = 0; }")]
    [InlineData(
        "S.Cache.GetOrAdd(Name, 1) § static class S { public static readonly ConcurrentDictionary<string, int> Cache = []; }",
        "S.Table.Add(Name, 1) § static class S { public static readonly ImmutableDictionary<string, int> Table = []; }")]
    [InlineData(
        "S.Table[Name] § class S { public static Dictionary<string, int> Table { get; } = []; static void F() => Table[\"\"] = 1; }",
        "S.Table[Name] § static class S { public static Dictionary<string, int> Table { get; } = []; static S() => Table[\"\"] = 1; }")]
    [InlineData(
        "S.Rates[0] § static class S { public static readonly int[] Rates = [1]; static void Raise() => Rates[0]++; }",
        "S.Rates[0] § static class S { public static readonly int[] Rates = [1]; static int Sum() => Rates.Append(1).Sum(); }")]
    [InlineData(
        "S.One.Max § class S { public static readonly S One = new(); public int Max { get; set; } static void F(S s) => s.Max = 2; }",
        "S.One.Max § class S { public static readonly S One = new() { Max = 2 }; public int Max { get; set; } }")]
    [InlineData(
        "S.Get(Name) § static class S { static string first; public static string Get(string name) => first ??= name; }",
        "S.Get() § static class S { static int[] table; public static int[] Get() => table ??= [1, 2]; }")]
    [InlineData(
        "S.Dice.Next() § static class S { public static readonly Random Dice = new(1); }",
        "S.All.Count § class S { public static readonly List<S> All = []; static readonly S A = new(); S() => All.Add(this); }")]
    [InlineData(
        "S.Max § public static class S { public static int Max { get; set; } }",
        "S.Max § public static class S { public static int Max { get; } }")]
    [InlineData(
        "S.Raise(); § static class S { static event Action Done; public static void Raise() => Done(); static void F() => Done += F; }",
        "S.Done(); § static class S { public static readonly Action Done = () => { }; }")]
    [InlineData(
        "S.All.Count § class S { public static readonly List<int> All = []; public static void Add(int n) => All.Add(n); }",
        "S.All.Count § class S { public static readonly List<int> All = []; static S() => F(1); static void F(int n) => All.Add(n); }")]
    [InlineData("S.All.Count" + Shared + "static void F() { var all = All; all.Add(1); } }", "S.All.Count" + Shared + "}")]
    [InlineData("S.All.Count" + Shared + "static void F() => All?.Add(1); }", "S.All.Add(1);" + Shared + "}")]
    [InlineData(
        "S.All.Count" + Shared + "static void F() => G(All); static void G(List<int> all) => all.Clear(); }",
        "S.All.Count" + Shared + "static void F() => G(All); static void G(List<int> all) => all = []; }")]
    [InlineData(
        "S.All.Count" + Shared + "static List<int> Same => All; static void F() => Same.Clear(); }",
        "S.All.Count" + Shared + "static List<int> Copy => [.. All]; static void F() => Copy.Clear(); }")]
    public Task Static_data_is_reported_if_it_can_change(string faulty, string correct) => AssertFindsAsync(109, faulty, correct);

    [Theory]
    [InlineData("S.Log.LogInformation(\"{Time}\", DateTime.UtcNow);")]
    [InlineData("S.Log?.LogInformation(\"{Id}\", Guid.NewGuid());")]
    [InlineData("if (S.Log.IsEnabled(LogLevel.Debug)) { S.Log.LogDebug(\"{Names}\", string.Join(',', state.Tags)); }")]
    [InlineData("var watch = Stopwatch.StartNew(); watch.Stop(); if (watch.ElapsedTicks > 9) S.Log.LogWarning(\"{Time}\", watch.Elapsed);")]
    [InlineData("var start = Stopwatch.GetTimestamp(); S.Time.Record(Stopwatch.GetElapsedTime(start).Ticks);")]
    [InlineData("S.Write($\"{DateTime.Now} {Environment.MachineName}\"); Debug.WriteLine(DateTime.Now);")]
    [InlineData("var start = Stopwatch.GetTimestamp(); if (Stopwatch.GetElapsedTime(start).Ticks > 9) S.Log.LogWarning(\"Slow\");")]
    [InlineData("if (Random.Shared.Next(100) == 0) S.Log.LogDebug(\"A sample\");")]
    public async Task Logging_may_use_anything(string statements) => Assert.Empty(await FindMessagesAsync(InApply(statements), """
        static class S
        {
            public static ILogger Log { get; set; }
            public static System.Diagnostics.Metrics.Histogram<long> Time;
            public static void Write(string text) => Console.WriteLine(text);
            static void Start(ILogger log) => Log = log;
        }
        """));

    [Fact]
    public Task Fallback_is_reported_only_if_a_caller_needs_it()
    {
        const string Rule = " § class R { public static DateTimeOffset At(DateTimeOffset? time = null) => time ?? DateTime.UtcNow; }";
        return AssertFindsAsync(101, "R.At()" + Rule, "R.At(context.WallClock)" + Rule);
    }

    [Fact]
    public Task Named_culture_is_reported() => AssertFindsAsync(
        105, "Name.Equals(Name, StringComparison.CurrentCultureIgnoreCase)", "Name.Equals(Name, StringComparison.OrdinalIgnoreCase)");

    [Fact]
    public async Task Logged_value_is_reported_if_the_outcome_has_it_too() =>
        Assert.Single(await FindMessagesAsync(InApply("var now = DateTime.UtcNow; Console.WriteLine(now); return (state, now);")));
}
