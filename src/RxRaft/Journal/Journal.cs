using System.IO;
using System.Reactive.Subjects;
using System.Threading;

namespace RxRaft.Recording;

/// <summary>Records all inputs of one node, so that its steps can be replayed exactly.</summary>
/// <remarks>
/// <para>
/// To record a node, set <see cref="RaftNodeOptions.Journal"/>. journal.proto describes the file format. A separate thread writes
/// the files, without fsync, and never blocks the node. If the process is killed, the last 20 ms or so are missing.
/// </para>
/// <para>
/// If the node produces more than can be written, steps are dropped. The journal then continues with the state of the node after
/// them. If the files cannot be written, the journal stops and reports it in <see cref="Problems"/>; the node continues.
/// </para>
/// </remarks>
public sealed class Journal : IDisposable
{
    private const int MinBatchCount = 2_048;
    private static readonly TimeSpan MaxBatchDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan ClockComparisonInterval = TimeSpan.FromSeconds(1);     // the wall clock drifts, and can be set

    private readonly JournalOptions options;
    private readonly JournalWriter writer;
    private readonly BatchWorker<JournalItem> worker;
    private readonly IDisposable directoryLock;
    private readonly ISubject<string> problems = Subject.Synchronize(new ReplaySubject<string>(bufferSize: 16));
    private readonly Lock gate = new();         // another thread may stop the node during a step
    private bool isRecording;
    private long queuedWeight;
    private long droppedStepCount;
    private long droppedSteps;              // since the last recorded step; used by one step at a time, like the next field
    private NodeState? stateAfterDropped;   // the state after the last dropped step
    private long startTime;                 // see JournalItem.StartTime
    private int disposed;

    private Journal(IFileSystem files, JournalOptions options, IDisposable directoryLock)
    {
        (this.options, this.directoryLock) = (options, directoryLock);
        Directory = files.Directory;
        writer = new JournalWriter(files, options, problems.OnNext);
        worker = new("raft journal", items =>
        {
            var weight = 0L;
            for (var i = 0; i < items.Count; i++) weight += items[i].Weight;
            writer.Write(items);
            Interlocked.Add(ref queuedWeight, -weight);
        }, MinBatchCount, MaxBatchDelay);
    }

    /// <summary>Opens a journal, for one node at a time. An existing journal in the directory is continued.</summary>
    /// <param name="directory">The directory of the journal. It is created if it does not exist.</param>
    /// <param name="options">By default <see cref="JournalOptions.Default"/>.</param>
    /// <exception cref="ArgumentException">An option is out of range; the message names it and its value.</exception>
    /// <exception cref="IOException">The directory cannot be used, or is in use by another journal.</exception>
    public static Journal Open(string directory, JournalOptions? options = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(directory);
        try
        {
            OwnerOnly.CreateDirectory(directory);
            return Open(RealFileSystem.OpenOrCreate(directory), options ?? JournalOptions.Default);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or StorageUnusableException)
        {
            throw new IOException($"No journal can be written in '{directory}': {exception.Message}", exception);
        }
    }

    internal static Journal Open(IFileSystem files, JournalOptions options)
    {
        if (options.Problems is { IsEmpty: false } invalid)
            throw new ArgumentException(string.Join("; ", invalid), nameof(options));

        var directoryLock = files.TryLock("lock") ?? throw new IOException("another journal is already open there");
        return new(files, options, directoryLock);
    }

    /// <summary>The path of the directory.</summary>
    public string Directory { get; }

    /// <summary>
    /// A message for each problem: what is not recorded, and the reason. New subscribers also receive the last 16 messages.
    /// </summary>
    /// <remarks>
    /// Observers run on the thread of the journal, so a slow one delays the recording, but not the node. One that throws is unsubscribed,
    /// and its exception is written to standard error.
    /// </remarks>
    public IObservable<string> Problems => problems.Guard($"{nameof(Journal)}.{nameof(Problems)}");

    /// <summary>The number of steps that were not recorded because too many inputs were waiting.</summary>
    public long DroppedStepCount => Interlocked.Read(ref droppedStepCount);

    /// <inheritdoc cref="JournalWriter.ErasedIndex"/>
    internal LogIndex ErasedIndex => writer.ErasedIndex;

    /// <summary>Whether inputs are waiting to be written.</summary>
    internal bool HasQueuedInputs => Interlocked.Read(ref queuedWeight) > 0;

    /// <summary>Writes the waiting inputs and closes the files. Dispose the node first.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref disposed, 1) == 1) return;

        worker.Dispose();
        writer.Dispose();
        directoryLock.Dispose();
        problems.OnCompleted();
    }

    /// <summary>Starts to record a run of a node.</summary>
    /// <param name="initialState">The state with which the node starts.</param>
    /// <param name="step">The step function.</param>
    /// <param name="getStartTime">Returns the <see cref="JournalItem.StartTime"/>, by which a viewer merges several journals.</param>
    /// <param name="onRecorded">Receives the state after each step that precedes the recorded end of the run.</param>
    /// <returns>A step function that also records each step.</returns>
    internal Func<NodeState, Input, Transition> StartRecording(
        NodeState initialState, Func<NodeState, Input, Transition> step, Func<long> getStartTime, Action<NodeState>? onRecorded = null)
    {
        var lastComparison = initialState.Now;
        startTime = getStartTime();
        (droppedSteps, stateAfterDropped, isRecording) = (0, null, true);
        Post(new(JournalItemKind.Begin, null, initialState, 0, 0));
        return (state, input) =>
        {
            try
            {
                var transition = step(state, input);
                lock (gate)
                {
                    if (!isRecording) return transition;

                    if (input.At - lastComparison >= ClockComparisonInterval)
                        (lastComparison, startTime) = (input.At, getStartTime());
                    RecordStep(input, transition.State);
                    onRecorded?.Invoke(transition.State);
                }

                return transition;
            }
            catch (Exception)
            {
                RecordStep(input, stateAfter: null);        // the exception halts the node, so this is the most important step
                throw;
            }
        };
    }

    /// <summary>Records that the node has stopped.</summary>
    internal void StopRecording()
    {
        lock (gate) isRecording = false;
        ResumeAfterDroppedSteps();
        Post(new(JournalItemKind.End, null, null, 0, 0));
    }

    private void Post(JournalItem item) => worker.Post(item with { StartTime = startTime });

    /// <param name="input">The input of the step.</param>
    /// <param name="stateAfter">
    /// The state after the step; null if the step halted the node. Such a step is the last one and is never dropped.
    /// </param>
    private void RecordStep(Input input, NodeState? stateAfter)
    {
        var weight      = JournalItem.GetWeight(input);
        var totalWeight = Interlocked.Add(ref queuedWeight, weight);

        // After a dropped step, recording resumes only when half of the queue is free.
        var maxWeight = droppedSteps > 0 ? options.MaxQueuedInputs / 2 : options.MaxQueuedInputs;
        if (stateAfter is null || totalWeight <= maxWeight)
        {
            ResumeAfterDroppedSteps();
            Post(new(JournalItemKind.Step, input, stateAfter, 0, weight));
            return;
        }

        Interlocked.Add(ref queuedWeight, -weight);
        Interlocked.Increment(ref droppedStepCount);
        droppedSteps++;
        stateAfterDropped = stateAfter;
    }

    /// <summary>Continues the journal with the state after the dropped steps, if there are any.</summary>
    private void ResumeAfterDroppedSteps()
    {
        if (droppedSteps > 0 && stateAfterDropped is { } state)
            Post(new(JournalItemKind.Resume, null, state, droppedSteps, 0));
        (droppedSteps, stateAfterDropped) = (0, null);
    }
}
