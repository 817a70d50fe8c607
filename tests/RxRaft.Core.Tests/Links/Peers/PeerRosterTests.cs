using System.Linq;
using RxRaft.Links;

namespace RxRaft.Tests;

public sealed class PeerRosterTests
{
    private static readonly NodeId Newcomer = new(99);
    private static readonly PeerRoster Full = Enumerable.Range(1, PeerRoster.MaxTemporaryPeers)
        .Aggregate(new PeerRoster(Grace: Ms(100)), (roster, id) => roster.Add(new((ulong)id), Time(0)));

    [Fact]
    public void Oldest_temporary_peer_makes_room_after_its_grace()
    {
        Assert.False(Full.HasRoomFor(Newcomer, _ => false, Time(99)));
        Assert.True(Full.HasRoomFor(Newcomer, _ => false, Time(100)));
        Assert.Equal(Some(S1), Full.FindToEvict(Newcomer, _ => false));
    }

    [Fact]
    public void Permanent_peer_needs_no_slot()
    {
        Assert.All([S1, Newcomer], permanent => Assert.True(Full.FindToEvict(Newcomer, permanent.Equals).IsNone));
    }

    [Fact]
    public void Peer_is_kept_for_the_grace_after_it_was_needed()
    {
        var roster = Full.MarkNeeded(node => node != S2, Time(1));

        Assert.Equal([S2], roster.FindUnneeded(Time(101)).ToArray());
    }

    [Fact]
    public void Removed_peer_frees_its_slot() =>
        Assert.Equal(Some(S2), Full.Remove(S1).Add(new(50), Time(1)).FindToEvict(Newcomer, _ => false));
}
