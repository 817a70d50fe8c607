using System.Threading;

namespace RxRaft.Transport;

/// <summary>One kind of messages on a <see cref="Connection"/>. Messages that wait together leave as one batch. Thread-safe.</summary>
/// <remarks>A lane has one batch at a time on the connection. So a full lane delays each other one by at most that batch.</remarks>
internal abstract class Lane : IThreadPoolWorkItem
{
    private readonly Action endBatch;
    private int flushes;            // that no batch has served yet
    private int servedFlushes;

    protected Lane(Connection connection) => (Connection, endBatch) = (connection, EndBatch);

    protected Connection Connection { get; }

    /// <summary>Writes on this thread, unless a batch is under way. Never blocks.</summary>
    public void Flush()
    {
        if (TryBecomeWriter()) Execute();
    }

    /// <summary>Lets the thread of the lane write, so that further messages can join the batch.</summary>
    public void FlushSoon()
    {
        if (TryBecomeWriter()) ScheduleWriter();
    }

    /// <summary>Writes the next batch. An exception closes the connection.</summary>
    public void Execute()
    {
        if (Connection.IsClosed) return;

        try
        {
            servedFlushes = Volatile.Read(ref flushes);
            var batch = TakeBatch();
            if (batch.IsEmpty || Connection.WriteBatch(batch, endBatch)) EndBatch();
        }
        catch (Exception failure)
        {
            Connection.Close(failure);
        }
    }

    /// <summary>Returns the next frames, or none. It must call <see cref="FlushSoon"/> if it leaves some.</summary>
    protected abstract ReadOnlyMemory<byte> TakeBatch();

    /// <summary>Called after each batch, whose memory is then free.</summary>
    protected abstract void OnBatchWritten();

    /// <summary>Lets the thread of the lane call <see cref="Execute"/>.</summary>
    protected abstract void ScheduleWriter();

    /// <summary>Counts a flush. If the lane already has a writer, that one serves it after its batch.</summary>
    private bool TryBecomeWriter() => Interlocked.Increment(ref flushes) == 1;

    private void EndBatch()
    {
        OnBatchWritten();
        if (Interlocked.Add(ref flushes, -servedFlushes) > 0) ScheduleWriter();
    }
}
