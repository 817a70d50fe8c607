using System.Collections.Immutable;

namespace RxRaft.Releases.Upgrade;

/// <summary>What a service has read from its state machines with linearizable reads.</summary>
internal sealed record Contents(
    Dictionary<string, string> Values, Dictionary<string, string> Orders, Dictionary<string, string> Settings, long TicketCount);

/// <summary>The writes that the cluster has acknowledged up to some moment.</summary>
internal sealed record Acknowledgements
{
    public ImmutableDictionary<string, string> Values { get; init; } = [];

    public ImmutableDictionary<string, string> Orders { get; init; } = [];

    public ImmutableDictionary<string, string> Settings { get; init; } = [];

    public ImmutableHashSet<long> Tickets { get; init; } = [];

    public ImmutableHashSet<long> LockTokens { get; init; } = [];

    public int Count => Values.Count + Orders.Count + Settings.Count + Tickets.Count;

    /// <exception cref="CheckException">A ticket or a fencing token was issued twice.</exception>
    public Acknowledgements Add(Operation operation, string key, Answer answer) => operation switch
    {
        Operation.Put or Operation.Stream or Operation.Import => this with { Values = Values.Add(key, answer.Read<string>()) },
        Operation.Order => this with { Orders = Orders.Add(key, answer.Read<string>()) },
        Operation.Setting => this with { Settings = Settings.Add(key, answer.Read<string>()) },
        Operation.Ticket => this with { Tickets = AddNew(Tickets, answer.Read<long>(), "ticket") },
        Operation.Lock => this with { LockTokens = AddNew(LockTokens, answer.Read<long>(), "fencing token") },
        Operation.Work => this,
    };

    /// <summary>Describes each of these writes that a later read lacks.</summary>
    public IEnumerable<string> FindLost(Contents contents) =>
    [
        .. FindLost(Values, contents.Values),
        .. FindLost(Orders, contents.Orders),
        .. FindLost(Settings, contents.Settings),
        .. Tickets.Where(ticket => ticket > contents.TicketCount).Select(ticket => $"ticket {ticket} is not issued"),
    ];

    private static IEnumerable<string> FindLost(ImmutableDictionary<string, string> written, Dictionary<string, string> read) =>
        from write in written
        let value = read.GetValueOrDefault(write.Key)
        where value != write.Value
        select $"{write.Key} is '{value}' instead of '{write.Value}'";

    private static ImmutableHashSet<long> AddNew(ImmutableHashSet<long> numbers, long number, string kind)
    {
        var added = numbers.Add(number);
        if (added.Count == numbers.Count) throw new CheckException($"The {kind} {number} was issued twice");
        return added;
    }
}
