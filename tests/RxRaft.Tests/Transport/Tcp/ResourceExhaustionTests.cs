using System.Linq;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>The transport reports that the operating system has no free sockets or threads, and tries again.</summary>
public sealed class ResourceExhaustionTests
{
    private static readonly SocketException TooManySockets = new((int)SocketError.TooManyOpenSockets);

    [Fact]
    public async Task Failure_to_create_a_socket_is_reported_and_retried()
    {
        var failuresLeft = 3;
        await using var node2 = TestTransport.Start(S2);
        await using var node1 = StartNode(TransportPlatform.Default with
        {
            CreateSocket = address => Interlocked.Decrement(ref failuresLeft) >= 0
                ? throw new SocketException(TooManySockets.ErrorCode)
                : TransportPlatform.Default.CreateSocket(address),
        });
        ConnectAll(node1, node2);

        await node1.WaitForConnection(S2);
        Assert.Equal(3, node1.Transport.Counters.FailedConnectionAttempts);
        Assert.Equal($"TCP handshake: {TooManySockets.Message}", (await node1.WaitForEvent<TransportEvent.ConnectFailed>()).Detail);
    }

    [Fact]
    public async Task Failure_to_accept_a_connection_is_reported_and_retried()
    {
        var (failuresLeft, hasStarted) = (2, new TaskCompletionSource());
        await using var node1 = StartNode(TransportPlatform.Default with
        {
            AcceptSocket = (listener, cancellationToken) =>
            {
                hasStarted.Task.Wait(cancellationToken);
                return Interlocked.Decrement(ref failuresLeft) >= 0
                    ? throw new SocketException(TooManySockets.ErrorCode)
                    : TransportPlatform.Default.AcceptSocket(listener, cancellationToken);
            },
        });
        hasStarted.SetResult();
        await using var node2 = TestTransport.Start(S2);
        ConnectAll(node1, node2);

        await node2.WaitForConnection(S1);
        var failures = node1.RaisedEvents.OfType<TransportEvent.OperationFailed>().ToArray();
        Assert.Equal(2, failures.Length);
        Assert.All(failures, failure => Assert.Equal(new TransportEvent.OperationFailed("accept", TooManySockets.Message), failure));
    }

    [Fact]
    public async Task Failure_to_start_a_thread_closes_only_that_connection()
    {
        var failuresLeft = 1;
        await using var node1 = StartNode(TransportPlatform.Default with
        {
            StartThread = thread =>
            {
                if (Interlocked.Decrement(ref failuresLeft) >= 0) throw new InvalidOperationException("no thread");
                thread.Start();
            },
        });
        using var client = await RawClient.Connect(node1);
        await client.GetStream().WriteAsync(RawClient.EncodeHello());
        Assert.Equal(
            new TransportEvent.OperationFailed("accept", "no thread"), await node1.WaitForEvent<TransportEvent.OperationFailed>());
        await RawClient.ReadUntilClosed(client);

        await using var node2 = TestTransport.Start(S2);
        ConnectAll(node1, node2);
        await node2.WaitForConnection(S1);
        Assert.Empty(node1.Transport.Counters.RejectedConnections);
    }

    private static TestTransport StartNode(TransportPlatform platform) =>
        TestTransport.Start(CreateOptions(S1) with { Platform = platform });
}
