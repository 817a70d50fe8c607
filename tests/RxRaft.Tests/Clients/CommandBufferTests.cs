using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A source that finds the buffer of its stream full waits, but not for ever.</summary>
public sealed class CommandBufferTests
{
    [Fact]
    public async Task Source_gives_up_if_no_result_is_delivered()
    {
        await using var buffer = new CommandBuffer<int>(capacity: 1, canBlock: () => true) { MaxWait = TimeSpan.FromMilliseconds(1) };

        buffer.OnNext(1);
        buffer.OnNext(2);

        var failure = await Assert.ThrowsAsync<CommandStreamException>(() => buffer.ToListAsync().AsTask());
        Assert.Equal((1, 0), (failure.AppliedCount, failure.UncertainCount));
    }
}
