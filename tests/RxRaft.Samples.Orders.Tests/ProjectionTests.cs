using RxRaft;
using ShopItem = RxRaft.FeedItem<Orders.Book, RxRaft.ICommand<Orders.Book>, RxRaft.RaftResult>;

namespace Orders;

public sealed class ProjectionTests
{
    [Fact]
    public async Task Command_whose_result_is_missing_is_passed_by_a_reset()
    {
        var (before, at) = (FeedPosition.Parse("1-1-1"), FeedPosition.Parse("1-1-2"));
        ShopItem missing = new ShopItem.Applied(at, new Pay(Guid.Empty), default) { MissingResultReason = "it cannot be read" };
        ShopItem reset = new ShopItem.Reset(at, new Shop().InitialState, ResetCause.Start);
        using var projection = new Projection(":memory:");
        projection.Apply(new ShopItem.CaughtUp(before));

        await projection.FollowAsync(after => AsyncEnumerable.Repeat(after == before ? missing : reset, 1));

        Assert.Equal(at, projection.Position);
    }
}
