using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using System.Net.Sockets;
using System.Reactive.Linq;
using System.Threading;
using System.Threading.Tasks;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>A peer that sends faster than the node processes has to wait. Its messages do not fill the node's memory.</summary>
public sealed class BackpressureTests : IDisposable
{
    /// <summary>Number of reads, with one or two messages each, before the transport waits for the node.</summary>
    private const int ReadsAhead = 5;

    private readonly EventLoop inputThread = new("drain");
    private readonly BlockingWork busyNode = new();
    private readonly List<RaftMessage> messages = Enumerable.Range(1, 100).Select(CreateLargeMessage).ToList();
    private readonly List<ulong> processedTerms = [];
    private readonly TaskCompletionSource hasProcessedAll = new();

    public void Dispose()
    {
        busyNode.Dispose();
        inputThread.Dispose();
    }

    [Fact]
    public async Task Only_a_few_messages_are_read_ahead_while_the_node_is_busy()
    {
        await using var node = TestTransport.Start(S1);
        using var processing = ProcessMessages(node, out var busyThread);
        using var client = new TcpClient();
        var sending = SendAllMessages(client, node);
        Assert.True(await BecomesTrue(() => node.Transport.Counters.FramesReceived >= ReadsAhead, MaxWait));
        Assert.False(await BecomesTrue(
            () => node.Transport.Counters.FramesReceived > messages.Count / 2, TimeSpan.FromMilliseconds(300)));

        busyNode.Release();
        await hasProcessedAll.Task.WaitAsync(MaxWait);
        await Task.WhenAll(sending, busyThread);
        Assert.Equal(messages.Select(message => message.Term.Value), processedTerms);
    }

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Peer_that_has_to_wait_is_not_rejected_as_too_slow()
    {
        var frameTimeout = TimeSpan.FromSeconds(2);             // enough for a frame, even if the computer is busy
        await using var node = TestTransport.Start(CreateOptions(S1) with { FrameTimeout = frameTimeout });
        using var processing = ProcessMessages(node, out var busyThread);
        using var client = new TcpClient();
        var sending = SendAllMessages(client, node);
        Assert.False(await BecomesTrue(() => node.Transport.Counters.RejectedConnections.Count > 0, 1.5 * frameTimeout));

        busyNode.Release();
        await hasProcessedAll.Task.WaitAsync(MaxWait);
        await Task.WhenAll(sending, busyThread);
    }

    /// <summary>The sender's operating system closes a connection if nothing is read from it for this time.</summary>
    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Connection_stays_open_while_the_peer_has_to_wait()
    {
        var timeout = TimeSpan.FromSeconds(2);
        await using var node = TestTransport.Start(CreateOptions(S1) with { UnresponsivePeerTimeout = timeout });
        await using var peer = TestTransport.Start(CreateOptions(S2) with { UnresponsivePeerTimeout = timeout });
        ConnectAll(node, peer);
        await peer.WaitForConnection(S1);
        using var processing = ProcessMessages(node, out var busyThread);
        peer.Send(S1, messages);
        Assert.False(await BecomesTrue(() => peer.RaisedEvents.OfType<TransportEvent.Disconnected>().Any(), 2.5 * timeout));

        busyNode.Release();
        await hasProcessedAll.Task.WaitAsync(MaxWait);
        await busyThread;
    }

    /// <summary>Processes the received messages like a node, which is busy until <see cref="busyNode"/> is released.</summary>
    /// <param name="node">The transport of the node.</param>
    /// <param name="busyThread">Completes when the node is no longer busy.</param>
    private IDisposable ProcessMessages(TestTransport node, out Task busyThread)
    {
        var queue = new InputQueue(inputThread) { IsInline = true };
        var subscription = queue.Merge(node.Transport.Received, default, () => MonotonicTime.Zero)
            .Subscribe(input =>
            {
                processedTerms.Add(((Input.Receive)input).Message.Term.Value);
                if (processedTerms.Count == messages.Count) hasProcessedAll.SetResult();
            });
        queue.Open();
        busyThread = LongRunningTask.Run(() => queue.RunExclusively(busyNode.Run));
        busyNode.WaitUntilStarted();
        return subscription;
    }

    private async Task SendAllMessages(TcpClient client, TestTransport node)
    {
        node.Transport.AddPeer(S2, FreePorts.GetEndPoint());
        await client.ConnectAsync(node.Transport.LocalEndPoint);
        await client.GetStream().WriteAsync((byte[])[.. RawClient.EncodeHello(), .. TestFrames.Encode(messages)]);
    }

    /// <summary>Polls a condition without blocking a thread, because other tests need the threads.</summary>
    private static async Task<bool> BecomesTrue(Func<bool> condition, TimeSpan timeout)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        for (var watch = Stopwatch.StartNew(); !condition() && watch.Elapsed < timeout;) await timer.WaitForNextTickAsync();
        return condition();
    }

    /// <summary>Creates a message that is larger than a single read.</summary>
    private static RaftMessage CreateLargeMessage(int term) => new RaftMessage.Forward(new((ulong)term), Seq1(new Proposal(
        new Payload.Command(InputQueueTests.CreateRequestId(1), 1, new byte[100_000]))));
}
