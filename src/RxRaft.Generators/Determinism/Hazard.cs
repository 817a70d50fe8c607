namespace RxRaft.Generators;

/// <summary>A kind of code that is not deterministic, with its diagnostic.</summary>
/// <param name="rule">Several kinds can share one, if only their remedies differ.</param>
/// <param name="remedy">For code that a command calls.</param>
/// <param name="remedyWithoutContext">For other code, if it needs another remedy.</param>
internal sealed class Hazard(DiagnosticDescriptor rule, string remedy, string? remedyWithoutContext = null)
{
    private const string FromArgumentOrState = "Take the value from an argument or from the state";

    public static readonly Hazard Clock = new(
        CreateRule(101, "A state machine reads a clock", DiagnosticSeverity.Error),
        "Use context.WallClock, or context.ElapsedTime for a duration",
        "Take the time from an argument, or let a command store context.WallClock in the state");

    public static readonly Hazard Random = new(
        CreateRule(102, "A state machine draws random numbers", DiagnosticSeverity.Error),
        "Let the caller put the random value, or a seed, into the command", FromArgumentOrState);

    public static readonly Hazard NewId = new(
        CreateRule(103, "A state machine creates a new id", DiagnosticSeverity.Error),
        "Use context.NewId(), or let the caller put the id into the command", FromArgumentOrState);

    public static readonly Hazard InputOutput = new(
        CreateRule(104, "A state machine does I/O or calls a service"),
        "Let the caller put the data into the command, and use an outbox for side effects", FromArgumentOrState);

    public static readonly Hazard Environment = new(
        CreateRule(105, "A state machine reads the environment of its process"),
        "Put the value into the command or into the state", FromArgumentOrState);

    public static readonly Hazard Concurrency = new(
        CreateRule(106, "A state machine uses threads or tasks"),
        "Compute on the calling thread, and use an outbox or a timer for later work");

    public static readonly Hazard TimeZone = new(
        CreateRule(107, "A state machine depends on the local time zone"),
        "Compute in UTC, as with context.WallClock.UtcDateTime, or let the caller pass the offset",
        "Compute in UTC, or let the caller pass the offset");

    public static readonly Hazard ParsedTime = new(
        TimeZone.Rule,
        "The time zone of the machine can change the result: pass DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal, "
            + "or let the caller pass a DateTimeOffset");

    public static readonly Hazard HashCode = new(
        CreateRule(108, "A state machine uses a hash code that differs between processes"),
        "Use a stable hash of the bytes, such as SHA256 or XxHash64");

    public static readonly Hazard SharedState = new(
        CreateRule(109, "A state machine uses data outside its state that can change"),
        "This data can change, and is not replicated. Move it into the state, or make it immutable");

    public static readonly Hazard HashOrder = new(
        CreateRule(110, "The outcome of a state machine depends on the order of a hash collection"),
        "That order can differ between nodes: sort the items by a unique key, or use a sorted collection");

    public static readonly Hazard JsonOrder = new(
        HashOrder.Rule,
        "The value has a hash collection, whose order in the JSON can differ between nodes: serialize a sorted copy, "
            + "or use a sorted collection");

    /// <summary>One for each rule.</summary>
    public static IEnumerable<Hazard> All =>
        [Clock, Random, NewId, InputOutput, Environment, Concurrency, TimeZone, HashCode, SharedState, HashOrder];

    public DiagnosticDescriptor Rule => rule;

    /// <summary>Whether such code breaks the build where a replicated outcome certainly depends on it.</summary>
    public bool CanBeError => rule.DefaultSeverity == DiagnosticSeverity.Error;

    /// <summary>Whether such code does harm even if its value is not used.</summary>
    public bool HasSideEffects => this == InputOutput || this == Concurrency;

    public Diagnostic CreateDiagnostic(SyntaxNode site, string subject, CallPath path, DiagnosticSeverity severity)
    {
        var through = string.Join(" -> ", path.Calls.Select(name => $"'{name}'"));
        return Diagnostic.Create(
            Rule, site.GetLocation(), severity, additionalLocations: null, properties: null,
            path.Entry.Name, subject, through.Length == 0 ? "" : $" through {through}",
            path.Entry.HasContext ? remedy : remedyWithoutContext ?? remedy);
    }

    private static DiagnosticDescriptor CreateRule(
        int number, string title, DiagnosticSeverity severity = DiagnosticSeverity.Warning) => new(
        $"RXRAFT{number}", title, "{0} reaches {1}{2}. {3}.", "Reliability", severity, isEnabledByDefault: true,
        "Every node applies every command, also again after a restart, and must get the same outcome. "
            + $"See RXRAFT{number} in the manual of RxRaft.");
}
