using System.Buffers;
using System.Collections.Concurrent;
using System.IO;
using System.Linq;
using System.Net;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Security.Cryptography;
using System.Threading;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>The rules of a socket, and of the frames and lanes on it: real or simulated, with or without TLS.</summary>
public abstract class SocketContract : IDisposable
{
    private readonly ConcurrentQueue<Exception> failures = new();
    private readonly CompositeDisposable resources = [];
    private readonly VirtualNetwork? simulation;
    private readonly bool usesTls;

    private protected SocketContract(bool isSimulated, bool usesTls, bool usesSelect = false)
    {
        this.usesTls = usesTls;
        simulation = isSimulated ? new() : null;
        var real = usesSelect ? SocketNetwork.Default with { UsesEpoll = false } : SocketNetwork.Default;
        Network = simulation is null ? real : simulation.Sockets.StartProcess(IPAddress.Loopback);
        simulation?.Sockets.Names["localhost"] = [IPAddress.Loopback];
        Loop = StartLoop();
    }

    private protected INetwork Network { get; }

    private protected IEventLoop Loop { get; }

    public void Dispose()
    {
        resources.Dispose();
        GC.SuppressFinalize(this);
        Assert.Empty(failures);
    }

    [Fact]
    public void Read_returns_nothing_while_no_bytes_have_arrived()
    {
        var (one, _) = Connect();

        Assert.Equal(0, one.Read(new byte[1]));
    }

    [Fact]
    public void Bytes_arrive_in_order_also_if_they_are_read_one_by_one()
    {
        var (one, other) = Connect();

        Assert.Equal(3, one.Write([1, 2, 3]));

        WaitUntil(() => other.HasUnreadBytes);
        Assert.Equal([1, 2, 3], [ReadByte(other), ReadByte(other), ReadByte(other)]);
        Assert.Equal((one.BytesSent, false), (other.BytesReceived, other.HasUnreadBytes));
    }

    [Fact]
    public void End_of_writing_arrives_after_the_bytes_and_leaves_the_other_direction_open()
    {
        var (one, other) = Connect();

        one.Write([1]);
        one.EndWriting();

        Assert.Equal(1, ReadByte(other));
        Assert.Throws<EndOfStreamException>(() => ReadByte(other));
        Assert.False(other.HasUnreadBytes);
        Assert.Throws<IOException>(() => one.Write([3]));
        other.Write([2]);
        Assert.Equal(2, ReadByte(one));
    }

    [Fact]
    public void Socket_that_is_closed_fails_only_to_read_and_to_write()
    {
        var (one, _) = Connect();

        one.Dispose();

        Assert.Throws<IOException>(() => one.Read(new byte[1]));
        Assert.Throws<IOException>(() => one.Write([1]));
        Assert.False(one.HasUnreadBytes);
        one.EndWriting();
        one.SetUnresponsiveTimeout(MaxWait);
        one.Dispose();
    }

    [Fact]
    public void Writing_fails_after_the_other_side_has_closed()
    {
        var (one, other) = Connect();

        other.Dispose();

        WaitUntil(() => Xunit.Record.Exception(() => one.Write([1])) is IOException);
    }

    [Fact]
    public void Closed_socket_ends_only_its_own_wait()
    {
        var ((closed, _), (_, open)) = (Connect(), Connect());
        var woken = new ConcurrentQueue<ISocket>();
        foreach (var socket in new[] { open, closed })
        {
            socket.Read(new byte[1]);       // before that, TLS does not know whether it holds bytes
            socket.WhenReadable(Loop, () => woken.Enqueue(socket));
        }

        WaitForLoop();
        closed.Dispose();

        WaitUntil(() => !woken.IsEmpty);
        Assert.Equal([closed], woken);
    }

    [Fact]
    public void Closed_socket_ends_a_wait_for_room()
    {
        var (one, _) = Connect();
        var (bytes, isWoken) = (new byte[1 << 20], false);
        WaitUntil(() => one.Write(bytes) == 0);
        one.WhenWritable(Loop, () => isWoken = true);
        WaitForLoop();

        one.Dispose();

        WaitUntil(() => isWoken);
    }

    [Fact]
    public void Frames_that_exceed_the_buffers_wait_for_the_reader_and_arrive_whole_before_the_end()
    {
        var (one, other) = ConnectFramed();
        var (large, isWritten) = (CreateLargeContent(), false);
        simulation?.Sockets.PartialProbability = 0.3;

        Assert.False(one.WriteBatch(Encode(large), () => isWritten = true));
        one.WriteControl(Encode(1));
        one.EndWriting();
        one.WriteControl(Encode(2));

        Assert.True(one.Traffic.IsWriting);
        var received = Receive(other);
        Assert.IsType<EndOfStreamException>(WaitFor<Exception>(done => other.WhenClosed(done)));
        Assert.True(large.AsSpan().SequenceEqual(received.First()));
        Assert.Equal([[1]], received.Skip(1));
        WaitUntil(() => isWritten);
    }

    [Fact]
    public void Incomplete_frame_shows_in_the_traffic_and_is_not_delivered()
    {
        var (one, other) = ConnectFramed();
        var (frame, received) = (Encode(1, 2), Receive(other));

        one.WriteControl(frame.AsMemory(..^1));
        WaitUntil(() => other.Traffic.IsWithinFrame);
        Assert.Empty(received);

        one.WriteControl(frame.AsMemory(^1..));
        WaitUntil(() => !other.Traffic.IsWithinFrame);
        Assert.Equal([[1, 2]], received);
    }

    [Fact]
    public void Bytes_that_this_process_has_not_read_yet_are_no_silence()
    {
        var (one, other) = ConnectFramed();
        var readerLoop = StartLoop();
        other.Socket.Read(new byte[1]);
        other.StartReading(readerLoop, other.ReadMore);
        WaitUntil(() => !other.Traffic.IsReaderBehind);
        readerLoop.Dispose();

        one.WriteControl(KeepAlive.Pong);

        WaitUntil(() => other.Traffic.IsReaderBehind);
    }

    [Fact]
    public void Exception_of_the_reader_closes_the_connection_and_stays_its_reason()
    {
        var ((one, other), failure) = (ConnectFramed(), new InvalidOperationException());
        Receive(other);

        one.StartReading(Loop, () => throw failure);

        WaitUntil(() => other.IsClosed);
        one.Dispose();
        Assert.Same(failure, WaitFor<Exception>(done => one.WhenClosed(done)));
    }

    [Fact]
    public void Full_lane_delays_another_one_by_only_one_batch()
    {
        var (one, other) = ConnectFramed();
        var (full, urgent) = (new QueueLane(one), new QueueLane(one));

        full.Send(CreateLargeContent());
        full.Send(1);
        full.Send(2);
        urgent.Send(3);

        var received = Receive(other);
        WaitUntil(() => received.Count == 4);
        Assert.Equal([[3], [1], [2]], received.Skip(1));
        Assert.Equal(3, one.BatchesSent);       // those that have waited together leave together
    }

    private protected IEventLoop StartLoop() => Own(Network.StartLoop("contract", failures.Enqueue));

    private protected IListener Listen() => Own(Network.Listen(new(IPAddress.Loopback, 0), backlog: 8));

    /// <summary>Disposes of a resource after the test.</summary>
    private protected T Own<T>(T resource) where T : IDisposable
    {
        resources.Add(resource);
        return resource;
    }

    private protected void WaitUntil(Func<bool> condition)
    {
        if (simulation is null) Assert.True(SpinWait.SpinUntil(condition, MaxWait));
        else simulation.RunUntil(condition);
    }

    /// <summary>Begins an operation, and returns what it passes to its callback.</summary>
    private protected T WaitFor<T>(Action<Action<T>> begin)
    {
        var results = new ConcurrentQueue<T>();
        begin(results.Enqueue);
        WaitUntil(() => !results.IsEmpty);
        return Assert.Single(results);
    }

    /// <summary>Waits until the loop has run the work that is due within a round trip.</summary>
    private protected void WaitForLoop() => WaitFor<bool>(done => Loop.Schedule(TimeSpan.FromMilliseconds(2), () => done(true)));

    private protected (ISocket Dialed, ISocket Accepted) Connect() => usesTls ? AddTls(ConnectPlain()) : ConnectPlain();

    private protected (ISocket Dialed, ISocket Accepted) ConnectPlain()
    {
        var (listener, isConnected) = (Listen(), false);
        var dialed = Own(Network.Connect(listener.LocalEndPoint, Loop, () => isConnected = true, failures.Enqueue));
        var accepted = Own(WaitFor<ISocket>(done => listener.WhenReady(Loop, () => done(listener.Accept()!))));
        WaitUntil(() => isConnected);
        (dialed as TcpSocket)?.Socket.SendBufferSize = 128 << 10;       // or it grows to megabytes
        (accepted as TcpSocket)?.Socket.ReceiveBufferSize = 128 << 10;
        return (dialed, accepted);
    }

    private protected (ISocket Dialed, ISocket Accepted) AddTls((ISocket Dialed, ISocket Accepted) plain)
    {
        ISocket? client = null, server = null;
        StartTls(S1).Connect(plain.Dialed, S2, Loop, secured => client = Own(secured), failures.Enqueue);
        StartTls(S2).Accept(plain.Accepted, Loop, secured => server = Own(secured), failures.Enqueue);
        WaitUntil(() => client is not null && server is not null);
        return (client!, server!);
    }

    private static byte[] Encode(params byte[] content) => TestFrames.Encode(Proto.Kind.Forward, new Proto.TimeoutNow(), content);

    /// <summary>More than the buffers of a connection hold.</summary>
    private static byte[] CreateLargeContent() => RandomNumberGenerator.GetBytes(1 << 20);

    private ITls StartTls(NodeId node) => simulation is null
        ? Own(Network.StartTls(new(TestCertificates.CreateTlsOptions(node), TestClusterId, "contract"))!)
        : new SimulatedTls(node);

    private (Connection Dialed, Connection Accepted) ConnectFramed()
    {
        var (dialed, accepted) = Connect();
        return (new(dialed, Loop), new(accepted, Loop));
    }

    private int ReadByte(ISocket socket)
    {
        var buffer = new byte[1];
        WaitFor<bool>(done => socket.WhenReadable(Loop, () => done(true)));
        return socket.Read(buffer) == 1 ? buffer[0] : ReadByte(socket);
    }

    /// <summary>Collects the contents of all frames.</summary>
    private ConcurrentQueue<byte[]> Receive(Connection connection)
    {
        var contents = new ConcurrentQueue<byte[]>();
        connection.StartReading(Loop, () =>
        {
            while (connection.Frames.TryTake(int.MaxValue, out var frame)) contents.Enqueue(frame.Attachment.ToArray());
            connection.ReadMore();
        });
        return contents;
    }

    private sealed class QueueLane(Connection connection) : Lane(connection)
    {
        private readonly ConcurrentQueue<byte[]> waiting = new();
        private readonly ByteWriter batch = new();

        public void Send(params byte[] content)
        {
            waiting.Enqueue(content);
            Flush();
        }

        protected override ReadOnlyMemory<byte> TakeBatch()
        {
            while (waiting.TryDequeue(out var content)) batch.Write(Encode(content));
            return batch.WrittenMemory;
        }

        protected override void OnBatchWritten() => batch.Clear();

        protected override void ScheduleWriter() => Connection.Loop.Schedule(Execute);
    }
}
