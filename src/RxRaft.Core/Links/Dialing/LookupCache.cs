namespace RxRaft.Links;

/// <summary>The answer of a name server.</summary>
/// <param name="Name">The name, with one family.</param>
/// <param name="Addresses">Its IP addresses of that family.</param>
/// <param name="Problem">Why there are none, in English. Unused otherwise.</param>
internal sealed record LookupAnswer(HostAddress Name, Seq<HostAddress> Addresses, string Problem);

/// <summary>The running and the recent lookups, which the attempts to connect to one host share.</summary>
/// <remarks>Each lookup needs a thread. And if the name server is slower than the timeout, a later attempt can use its answer.</remarks>
internal sealed record LookupCache
{
    private Seq<HostAddress> Running { get; init; }

    private Seq<Entry> Answers { get; init; }

    public bool IsRunning(HostAddress name) => Running.Exists(name.Equals);

    public Option<LookupAnswer> Find(HostAddress name, MonotonicTime now) =>
        Answers.Find(entry => entry.Answer.Name == name && now < entry.Expiry).Map(entry => entry.Answer);

    public LookupCache Start(HostAddress name) => this with { Running = Running.Add(name) };

    public LookupCache Add(LookupAnswer answer, TimeSpan lifetime, MonotonicTime now) => new()
    {
        Running = Running.Keep(name => name != answer.Name),
        Answers = Answers.Keep(entry => now < entry.Expiry).Add(new(answer, now + lifetime)),
    };

    /// <summary>Lets the next attempt ask the name server again.</summary>
    public LookupCache ForgetAnswers() => this with { Answers = [] };

    private sealed record Entry(LookupAnswer Answer, MonotonicTime Expiry);
}
