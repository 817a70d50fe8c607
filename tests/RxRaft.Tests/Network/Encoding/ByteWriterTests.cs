using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace RxRaft.Tests;

public sealed class ByteWriterTests
{
    private readonly ByteWriter buffer = new();

    [Fact]
    public void Large_array_is_free_for_the_garbage_collector_after_its_use()
    {
        var array = SendBurstAndWatchArray();

        GC.Collect();

        Assert.False(array.IsAlive);
        GC.KeepAlive(buffer);
    }

    [Fact]
    public void Large_array_is_reused_until_it_is_collected()
    {
        var array = SendBurst();
        buffer.WriteByte(7);

        Assert.Same(array, SendBurst(bytes: 1 << 20));
        Assert.Equal(7, array[0]);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference SendBurstAndWatchArray() => new(SendBurst());

    private byte[] SendBurst(int bytes = 2 << 20)
    {
        buffer.WriteBytes(new byte[bytes]);
        Assert.True(MemoryMarshal.TryGetArray(buffer.WrittenMemory, out var written));
        buffer.Clear();
        return written.Array!;
    }
}
