using System.Text.Json;

namespace RxRaft.Tests;

public sealed class FeedPositionJsonTests
{
    [Fact]
    public void Position_survives_the_default_options_of_JSON()
    {
        var position = FeedPosition.Parse("ffffffffffffff01-1a2b3c4d5e6-7");

        Assert.Equal(position, JsonSerializer.Deserialize<FeedPosition>(JsonSerializer.Serialize(position)));
    }
}
