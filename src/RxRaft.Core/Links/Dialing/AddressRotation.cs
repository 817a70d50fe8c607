namespace RxRaft.Links;

/// <summary>Selects the address for each attempt to connect to one host: the one that has worked last, and then all in turns.</summary>
/// <param name="All">At least one.</param>
internal sealed record AddressRotation(Seq<HostAddress> All)
{
    /// <summary>The address of the latest connection; at first, the first one.</summary>
    public HostAddress LastConnected { get; private init; } = All.Head;

    /// <summary>The same, or the first one if that is no longer an address of the host.</summary>
    public HostAddress Current => All.Exists(LastConnected.Equals) ? LastConnected : All.Head;

    public bool HasAlternative => !All.ForAll(LastConnected.Equals);

    public HostAddress Next { get; private init; } = All.Head;

    public bool Has(Seq<HostAddress> addresses) =>
        All.Count == addresses.Count && All.Zip(addresses).ForAll(pair => pair.Left == pair.Right);

    /// <summary>Replaces the addresses by at least one. A new one is tried next.</summary>
    public AddressRotation Replace(Seq<HostAddress> addresses) => new(addresses)
    {
        LastConnected = LastConnected,
        Next = addresses.Find(address => !All.Exists(address.Equals)).IfNone(addresses.Head),
    };

    public AddressRotation OnConnected(HostAddress address) =>
        this with { LastConnected = address, Next = All.Exists(address.Equals) ? address : All.Head };

    /// <summary>Tries all other addresses before this one.</summary>
    public AddressRotation Skip(HostAddress address)
    {
        var after = All.TakeWhile(other => other != address).Count + 1;
        return this with { Next = after < All.Count ? All[after] : All.Head };
    }
}
