using RxRaft;

namespace Orders;

public sealed class ProjectionTests
{
    [Fact]
    public async Task Command_whose_result_is_missing_is_passed_by_a_reset()
    {
        var (before, at) = (FeedPosition.Parse("1-1-1"), FeedPosition.Parse("1-1-2"));
        FeedItem<Book> missing = new FeedItem<Book>.Applied
        {
            Position = at,
            Command = new Pay(Guid.Empty),
            MissingResultReason = "it cannot be read",
        };
        FeedItem<Book> reset = new FeedItem<Book>.Reset { Position = at, State = new Shop().InitialState };
        using var projection = new Projection(":memory:");
        projection.Apply(new FeedItem<Book>.CaughtUp { Position = before });

        await projection.FollowAsync(after => AsyncEnumerable.Repeat(after == before ? missing : reset, 1));

        Assert.Equal(at, projection.Position);
    }
}
