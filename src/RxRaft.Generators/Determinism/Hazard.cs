namespace RxRaft.Generators;

/// <summary>A kind of code that is not deterministic, with its warning.</summary>
/// <param name="remedy">For code that a command calls.</param>
/// <param name="remedyWithoutContext">For other code, if it needs another remedy.</param>
internal sealed class Hazard(int number, string title, string remedy, string? remedyWithoutContext = null)
{
    private const string FromArgumentOrState = "Take the value from an argument or from the state";

    public static readonly Hazard Clock = new(
        101, "A state machine reads a clock",
        "Use context.WallClock, or context.ElapsedTime for a duration",
        "Take the time from an argument, or let a command store context.WallClock in the state");

    public static readonly Hazard Random = new(
        102, "A state machine draws random numbers",
        "Let the caller put the random value, or a seed, into the command", FromArgumentOrState);

    public static readonly Hazard NewId = new(
        103, "A state machine creates a new id",
        "Use context.NewId(), or let the caller put the id into the command", FromArgumentOrState);

    public static readonly Hazard InputOutput = new(
        104, "A state machine does I/O or calls a service",
        "Let the caller put the data into the command, and use an outbox for side effects", FromArgumentOrState);

    public static readonly Hazard Environment = new(
        105, "A state machine reads the environment of its process",
        "Put the value into the command or into the state", FromArgumentOrState);

    public static readonly Hazard Concurrency = new(
        106, "A state machine uses threads or tasks", "Compute on the calling thread, and use an outbox or a timer for later work");

    public static readonly Hazard TimeZone = new(
        107, "A state machine depends on the local time zone",
        "Compute in UTC, as with context.WallClock.UtcDateTime, or let the caller pass the offset",
        "Compute in UTC, or let the caller pass the offset");

    public static readonly Hazard HashCode = new(
        108, "A state machine uses a hash code that differs between processes",
        "Use a stable hash of the bytes, such as SHA256 or XxHash64");

    public static readonly Hazard SharedState = new(
        109, "A state machine uses data outside its state that can change",
        "This data can change, and is not replicated. Move it into the state, or make it immutable");

    public static readonly Hazard HashOrder = new(
        110, "The outcome of a state machine depends on the order of a hash collection",
        "That order can differ between nodes: sort the items by a unique key, or use a sorted collection");

    public static IEnumerable<Hazard> All =>
        [Clock, Random, NewId, InputOutput, Environment, Concurrency, TimeZone, HashCode, SharedState, HashOrder];

    public DiagnosticDescriptor Rule { get; } = new(
        $"RXRAFT{number}", title, "{0} reaches {1}{2}. {3}.", "Reliability", DiagnosticSeverity.Warning, isEnabledByDefault: true,
        "Every node applies every command, also again after a restart, and must get the same outcome. "
            + $"See RXRAFT{number} in the manual of RxRaft.");

    /// <summary>Whether such code does harm even if its value is not used.</summary>
    public bool HasSideEffects => this == InputOutput || this == Concurrency;

    public Diagnostic CreateWarning(SyntaxNode site, string subject, CallPath path)
    {
        var through = string.Join(" -> ", path.Calls.Select(name => $"'{name}'"));
        return Diagnostic.Create(
            Rule, site.GetLocation(), path.Entry.Name, subject, through.Length == 0 ? "" : $" through {through}",
            path.Entry.HasContext ? remedy : remedyWithoutContext ?? remedy);
    }
}
