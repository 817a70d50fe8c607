using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

[Trait(Category.Name, Category.Slow)]
public sealed class FailoverWarmupTests
{
    private const int TooManyOpenFiles = 10024;

    [Fact]
    public async Task Warmup_elects_and_stops_leaders_until_one_node_is_left() =>
        Assert.True(await FailoverWarmup.RunAsync(CancellationToken.None));

    [Fact]
    public async Task Failed_warmup_throws_no_exception() => Assert.False(await FailoverWarmup.RunAsync(
        CancellationToken.None, createTransport: _ => throw new SocketException(TooManyOpenFiles)));

    [Fact]
    public async Task Warmup_stops_when_it_is_cancelled() =>
        Assert.False(await FailoverWarmup.RunAsync(new CancellationToken(canceled: true)));
}
