using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Sockets;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft.Benchmarks;

/// <summary>
/// The upper bound of the durable throughput for many callers, without Raft. All waiting commands become one frame, which is written to a
/// local file and sent to two followers over TCP, which write it too. The commands complete when two of the three files are synced.
/// </summary>
/// <remarks>
/// It has the same threads as RxRaft: one on which callers continue, one for each file and one for each connection. It has no terms,
/// indices, sessions, checksums, log in memory, snapshots, results or tokens. The files have a fixed size of 64 MiB and are overwritten
/// from the start. If commands are applied, the leader does that on the callers' thread, and followers do not wait for the commit.
/// </remarks>
internal sealed class ReplicatedFiles : IBenchmarkCluster
{
    private const int MaxCompletionsPerTurn = 512;

    private readonly object gate = new();
    private readonly ConcurrentQueue<PendingCommand> waitingCommands = new();
    private readonly ConcurrentQueue<PendingCommand> committedCommands = new();
    private readonly Queue<(long Number, PendingCommand[] Commands)> pendingFrames = new();
    private readonly List<BatchedFile> files = [];
    private readonly List<Socket> followers = [];
    private readonly List<Socket> sockets = [];
    private readonly long[] syncedFrames = new long[3];
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-benchmark-");
    private readonly Action<ReadOnlyMemory<byte>>? applyAtLeader;
    private long frameNumber;
    private bool isClosed;
    private bool isSleeping;

    private ReplicatedFiles(Action<ReadOnlyMemory<byte>>? applyAtLeader) => this.applyAtLeader = applyAtLeader;

    private sealed class PendingCommand(byte[] bytes) : TaskCompletionSource
    {
        public byte[] Bytes { get; } = bytes;
    }

    /// <param name="createReplica">Called for each node. Its result applies a command. By default nothing is applied.</param>
    public static Task<IBenchmarkCluster> StartAsync(Func<Action<ReadOnlyMemory<byte>>>? createReplica = null)
    {
        var cluster = new ReplicatedFiles(createReplica?.Invoke());
        cluster.files.Add(new(cluster.GetPath("leader"), lastFrame => cluster.HandleSynced(0, lastFrame)));
        cluster.AddFollower(1, createReplica?.Invoke());
        cluster.AddFollower(2, createReplica?.Invoke());
        LoopbackConnection.StartThread(cluster.RunCallers);
        return Task.FromResult<IBenchmarkCluster>(cluster);
    }

    public Task CommitAsync(byte[] command)
    {
        var pendingCommand = new PendingCommand([.. command]);
        waitingCommands.Enqueue(pendingCommand);
        WakeCallerThread();
        return pendingCommand.Task;
    }

    public ValueTask DisposeAsync()
    {
        lock (gate)
        {
            isClosed = true;
            Monitor.Pulse(gate);
        }

        foreach (var socket in sockets) socket.Dispose();
        foreach (var file in files) file.Dispose();
        directory.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    private string GetPath(string name) => Path.Combine(directory.FullName, name);

    private void WakeCallerThread()
    {
        if (Volatile.Read(ref isSleeping)) lock (gate) Monitor.Pulse(gate);
    }

    /// <summary>Completes committed commands, on which the callers continue here, and then replicates their next commands.</summary>
    private void RunCallers()
    {
        while (!isClosed)
        {
            for (var i = 0; i < MaxCompletionsPerTurn && committedCommands.TryDequeue(out var command); i++)
            {
                applyAtLeader?.Invoke(command.Bytes);
                command.TrySetResult();
            }

            if (!waitingCommands.IsEmpty) ReplicateWaitingCommands();
            if (!committedCommands.IsEmpty || !waitingCommands.IsEmpty) continue;

            lock (gate)
            {
                Volatile.Write(ref isSleeping, true);
                Interlocked.MemoryBarrier();
                while (committedCommands.IsEmpty && waitingCommands.IsEmpty && !isClosed) Monitor.Wait(gate);
                Volatile.Write(ref isSleeping, false);
            }
        }
    }

    private void ReplicateWaitingCommands()
    {
        var commands = new List<PendingCommand>();
        while (waitingCommands.TryDequeue(out var command)) commands.Add(command);
        var contentBytes = commands.Sum(command => sizeof(int) + command.Bytes.Length);
        var frame = new byte[BatchedFile.HeaderBytes + contentBytes];
        BinaryPrimitives.WriteInt64LittleEndian(frame, ++frameNumber);
        BinaryPrimitives.WriteInt32LittleEndian(frame.AsSpan(sizeof(long)), contentBytes);
        var free = frame.AsSpan(BatchedFile.HeaderBytes);
        foreach (var command in commands)
        {
            BinaryPrimitives.WriteInt32LittleEndian(free, command.Bytes.Length);
            command.Bytes.CopyTo(free[sizeof(int)..]);
            free = free[(sizeof(int) + command.Bytes.Length)..];
        }

        lock (pendingFrames) pendingFrames.Enqueue((frameNumber, [.. commands]));
        foreach (var follower in followers) follower.Send(frame);
        files[0].Write(frame);
    }

    /// <summary>Commits the frames that two of the three nodes have synced.</summary>
    private void HandleSynced(int node, long lastFrame)
    {
        lock (pendingFrames)
        {
            syncedFrames[node] = lastFrame;
            var (a, b, c) = (syncedFrames[0], syncedFrames[1], syncedFrames[2]);
            var median = Math.Max(Math.Min(a, b), Math.Min(Math.Max(a, b), c));
            while (pendingFrames.TryPeek(out var next) && next.Number <= median)
            {
                foreach (var command in pendingFrames.Dequeue().Commands) committedCommands.Enqueue(command);
            }
        }

        WakeCallerThread();
    }

    private void AddFollower(int node, Action<ReadOnlyMemory<byte>>? apply)
    {
        var (leaderSocket, followerSocket) = LoopbackConnection.Create();
        sockets.AddRange([leaderSocket, followerSocket]);
        followers.Add(leaderSocket);

        var file = new BatchedFile(GetPath($"{node}"), lastFrame => followerSocket.Send(BitConverter.GetBytes(lastFrame)));
        files.Add(file);
        LoopbackConnection.StartThread(() => ReceiveFrames(followerSocket, file, apply));
        LoopbackConnection.StartThread(() => ReceiveAcknowledgements(leaderSocket, node));
    }

    private static void ReceiveFrames(Socket socket, BatchedFile file, Action<ReadOnlyMemory<byte>>? apply)
    {
        var stream = new BufferedStream(new NetworkStream(socket), 256 << 10);
        while (true)
        {
            var header = new byte[BatchedFile.HeaderBytes];
            stream.ReadExactly(header);
            var frame = new byte[BatchedFile.HeaderBytes + BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(sizeof(long)))];
            header.CopyTo(frame, 0);
            stream.ReadExactly(frame.AsSpan(BatchedFile.HeaderBytes));
            file.Write(frame);
            if (apply is not null) ApplyCommands(frame.AsMemory(BatchedFile.HeaderBytes), apply);
        }
    }

    private static void ApplyCommands(ReadOnlyMemory<byte> content, Action<ReadOnlyMemory<byte>> apply)
    {
        while (!content.IsEmpty)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(content.Span);
            apply(content.Slice(sizeof(int), length));
            content = content[(sizeof(int) + length)..];
        }
    }

    private void ReceiveAcknowledgements(Socket socket, int node)
    {
        var stream = new BufferedStream(new NetworkStream(socket));
        for (var lastFrame = new byte[sizeof(long)]; ;)
        {
            stream.ReadExactly(lastFrame);
            HandleSynced(node, BitConverter.ToInt64(lastFrame));
        }
    }
}
