namespace RxRaft.Protocol;

/// <summary>What a node knows about the way to one member, for its transport.</summary>
/// <param name="Addresses">Where the member may be, in the order in which to try; the address in the log is first. May be empty.</param>
/// <param name="MayHaveMoved">
/// Whether an address in the transport's own settings may be out of date. If not, only that one should be used: it may be a relay.
/// </param>
/// <param name="Announcements">
/// What the member may announce as its address. A process that announces another one is probably a copy at an earlier address.
/// </param>
[Experimental("RXRAFT001")]
public sealed record MemberRoute(Seq<string> Addresses, bool MayHaveMoved, Seq<string> Announcements);
