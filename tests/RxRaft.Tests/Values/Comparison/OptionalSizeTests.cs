namespace RxRaft.Tests;

public sealed class OptionalSizeTests
{
    [Fact]
    public void Empty_optional_struct_counts_with_the_room_that_it_takes()
    {
        GC.KeepAlive(new Ticket(null, null, None));
        var before = GC.GetAllocatedBytesForCurrentThread();
        var ticket = new Ticket(null, null, None);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.InRange(ValueDigest.Inspect(ticket, "state").Size.Whole, allocated, allocated * 1.25);
    }

    private sealed record Ticket(DateTimeOffset? ClosedAt, decimal? Price, Option<Guid> Owner);
}
