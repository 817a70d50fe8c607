using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Reactive.Concurrency;
using System.Reactive.Subjects;

namespace RxRaft.Benchmarks;

/// <summary>
/// Time and memory for applying one committed command with its session. The state machine only adds the first byte of the command to a
/// number.
/// </summary>
/// <remarks>
/// Entries are applied in batches. The client has a window of unanswered commands: each command confirms the results of all commands
/// before the window. Prints the fastest of several samples, because disturbances can only make a sample slower.
/// </remarks>
internal static class ApplyCost
{
    private const int Samples = 5;
    private const int Commands = 1 << 19;

    public static void Run()
    {
        Console.WriteLine($"{"apply a command",-44} {"ns",8} {"bytes",8}");
        Report("without a session, batch=64", ApplyToState(CreateBatches(64, window: 0)));
        foreach (var (batchSize, window) in ((int, int)[])[(1, 1), (1, 1024), (64, 64), (64, 1024), (1024, 1024)])
            Report($"batch={batchSize} window={window}", ApplyToState(CreateBatches(batchSize, window)));
        Report("batch=64 window=1024, three clients in turn", ApplyToState(CreateBatches(64, 1024, clients: 3)));
        Report("batch=64 window=1024, every fourth too late", ApplyToState(CreateBatches(64, 1024, isReordered: true)));
        foreach (var (batchSize, window) in ((int, int)[])[(1, 1), (64, 64), (64, 1024), (1024, 1024)])
        {
            var batches = CreateBatches(batchSize, window);
            Report($"batch={batchSize} window={window}, worker", ApplyWithWorker(batches, hasPendingRequests: false));
            Report($"batch={batchSize} window={window}, worker + results", ApplyWithWorker(batches, hasPendingRequests: true));
        }
    }

    /// <param name="name">Name of the case.</param>
    /// <param name="prepare">Prepares a sample, and returns the action to measure.</param>
    private static void Report(string name, Func<Action> prepare)
    {
        var best = (Nanoseconds: double.MaxValue, Bytes: 0.0);
        for (var i = 0; i < Samples; i++)
            if (Measure(prepare()) is var sample && sample.Nanoseconds < best.Nanoseconds) best = sample;
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{name,-44} {best.Nanoseconds,8:F0} {best.Bytes,8:F0}"));
    }

    private static (double Nanoseconds, double Bytes) Measure(Action action)
    {
        GC.Collect();
        var (allocated, watch) = (GC.GetAllocatedBytesForCurrentThread(), Stopwatch.StartNew());
        action();
        var elapsed = watch.Elapsed;
        return (elapsed.TotalNanoseconds / Commands, (GC.GetAllocatedBytesForCurrentThread() - allocated) / (double)Commands);
    }

    /// <summary>Applies the entries to the replicated state alone.</summary>
    private static Func<Action> ApplyToState(Seq<LogEntry>[] batches) => () => () =>
    {
        var state = ReplicatedState.CreateInitial(SumStateMachine.Instance);
        foreach (var entries in batches) state = Apply(state, entries);
    };

    private static void AddRequest(PendingRequests requests, RequestId id)
    {
        var request = new AwaitedRequest<byte>(id);
        request.BeginWait(requests);
        requests.TryAdd(request);
    }

    /// <summary>Applies the entries as a node does: with subscribers for new states.</summary>
    /// <param name="batches">The entries to apply.</param>
    /// <param name="hasPendingRequests">Whether clients of this node wait for the results.</param>
    private static Func<Action> ApplyWithWorker(Seq<LogEntry>[] batches, bool hasPendingRequests) => () =>
    {
        var requests = new PendingRequests(workItem => workItem.Execute());
        var (work, states) = (new Subject<StateMachineWorkItem>(), new Subject<(LogIndex, long)>());

        // Not the immediate scheduler: in Rx 7 each of its calls takes longer than the last.
        var worker = StateMachineWorker.Create(
            SumStateMachine.Instance, new InMemoryStorage(), requests, states, Scheduler.CurrentThread, Scheduler.CurrentThread);
        worker.Run(work).Subscribe();
        if (hasPendingRequests)
            foreach (var entries in batches)
                foreach (var entry in entries)
                    if (entry.Payload is Payload.Command command) AddRequest(requests, command.Request);

        return () => { foreach (var entries in batches) work.OnNext(new StateMachineWorkItem.Apply(entries)); };
    };

    private static ReplicatedState<long, byte> Apply(ReplicatedState<long, byte> state, Seq<LogEntry> entries)
    {
        var builder = state.ToBuilder();
        for (var i = 0; i < entries.Count; i++) SumStateMachine.Instance.Apply(builder, entries[i]);
        return builder.ReplicatedState;
    }

    /// <param name="batchSize">Commands in one batch.</param>
    /// <param name="window">Unanswered commands of a client; 0 for commands without a session.</param>
    /// <param name="clients">Number of sessions, which send commands in turn.</param>
    /// <param name="isReordered">Whether every fourth command arrives after its successor.</param>
    private static Seq<LogEntry>[] CreateBatches(int batchSize, int window, int clients = 1, bool isReordered = false)
    {
        var sessions = Range(1, clients).Map(n => new LogEntry(GetPosition(n), new Payload.OpenSession(new(SessionId.None, 1), 8)));
        var batches = new List<Seq<LogEntry>> { toSeq(sessions).Strict() };
        for (var first = 0; first < Commands; first += batchSize)
            batches.Add(toSeq(Range(first, batchSize))
                .Map(number => new LogEntry(GetPosition(clients + number + 1), CreateCommand(number))).Strict());
        return [.. batches];

        Payload.Command CreateCommand(int number)
        {
            var sequence = (isReordered && (number & 2) > 0 ? number ^ 1 : number) / clients + 1;     // 1 2 4 3 5 6 8 7
            var session  = window == 0 ? SessionId.None : new SessionId((ulong)(number % clients + 1));
            var request  = new RequestId(session, (ulong)sequence);
            return new(request, FirstUnanswered: (ulong)Math.Max(1, sequence - window + 1), new byte[64]);
        }
    }

    private static LogPosition GetPosition(int index) => new(new Term(1), new LogIndex((ulong)index));

    private sealed class SumStateMachine : IStateMachine<long, byte, byte>, ISerializer<long>, ISerializer<byte>
    {
        public static readonly SumStateMachine Instance = new();

        public long InitialState => 0;

        public (long State, byte Result) Apply(long state, byte command, ApplyContext context) => (state + command, command);

        public ISerializer<long> StateSerializer => this;

        public ISerializer<byte> CommandSerializer => this;

        public ISerializer<byte> ResultSerializer => this;

        public void Serialize(long value, IBufferWriter<byte> writer)
        {
            BinaryPrimitives.WriteInt64LittleEndian(writer.GetSpan(sizeof(long)), value);
            writer.Advance(sizeof(long));
        }

        public void Serialize(byte value, IBufferWriter<byte> writer) => writer.Write([value]);

        long ISerializer<long>.Deserialize(ReadOnlyMemory<byte> bytes) => BinaryPrimitives.ReadInt64LittleEndian(bytes.Span);

        byte ISerializer<byte>.Deserialize(ReadOnlyMemory<byte> bytes) => bytes.Span[0];
    }
}
