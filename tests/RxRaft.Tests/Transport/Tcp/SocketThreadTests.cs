using System.Net;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Channels;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>The event loop of connections. The StarvationTests of the locks use it in a process without a thread pool.</summary>
public sealed class SocketThreadTests : IDisposable
{
    private const string Name = "loop under test";

    private readonly SocketThread thread = new(Name);

    public void Dispose() => thread.Dispose();

    [Fact]
    public async Task Code_stays_on_the_thread_after_timers_cancellations_and_the_tasks_of_other_threads()
    {
        var channel = Channel.CreateUnbounded<int>();
        var other = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        await thread.Run(async () =>
        {
            await thread.Delay(TimeSpan.FromMilliseconds(1), default).ConfigureAwait(false);
            Assert.Equal(Name, Thread.CurrentThread.Name);
            using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(1));
            await thread.Delay(TimeSpan.FromHours(1), cancellation.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Assert.Equal(Name, Thread.CurrentThread.Name);
            thread.Post(() => Task.Run(other.SetResult));
            await other.Task.ContinueOn(thread);
            Assert.Equal(Name, Thread.CurrentThread.Name);
            thread.Post(() => Task.Run(() => channel.Writer.TryWrite(1)));
            await channel.Reader.WaitToReadAsync().ContinueOn(thread);
            Assert.Equal(Name, Thread.CurrentThread.Name);
        }).WaitAsync(MaxWait);
    }

    [Fact]
    public async Task Write_that_exceeds_the_buffers_arrives_whole()
    {
        var (one, other) = Connect();
        var (sent, received) = (new byte[16 << 20], new byte[16 << 20]);
        new Random(1).NextBytes(sent);

        await Task.WhenAll(one.WriteAsync(sent).AsTask(), other.ReadExactlyAsync(received).AsTask()).WaitAsync(MaxWait);

        Assert.True(sent.AsSpan().SequenceEqual(received));
        one.Socket.Dispose();
        other.Socket.Dispose();
    }

    [Fact]
    public async Task Closed_socket_ends_only_its_own_read()
    {
        var ((closed, itsPeer), (one, other)) = (Connect(), Connect());
        var (ended, open) = (closed.ReadAsync(new byte[1]).AsTask(), other.ReadAsync(new byte[1]).AsTask());

        thread.Post(closed.Socket.Dispose);

        await Assert.ThrowsAsync<ObjectDisposedException>(() => ended.WaitAsync(MaxWait));
        await one.WriteAsync(new byte[1]);
        Assert.Equal(1, await open.WaitAsync(MaxWait));
        foreach (var stream in new[] { itsPeer, one, other }) stream.Socket.Dispose();
    }

    private (PolledStream, PolledStream) Connect()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = SocketExtensions.CreateFor(listener.LocalEndpoint);
        socket.Connect(listener.LocalEndpoint);
        var (one, other) = (new PolledStream(socket), new PolledStream(listener.AcceptSocket()));
        one.Attach(thread);
        other.Attach(thread);
        return (one, other);
    }
}
