using System.Collections.Generic;
using System.Threading;

namespace RxRaft;

/// <summary>A recent state, for a <see cref="FilterCheck{TState}"/>.</summary>
/// <param name="Previous">The index of the checkpoint before it, which may have been dropped.</param>
/// <param name="Command">The serialized command that has led to the state; empty if it is unknown.</param>
internal readonly record struct Checkpoint<TState>(LogIndex Previous, LogIndex Index, TState State, ReadOnlyMemory<byte> Command);

/// <summary>The states after the last few commands, and one that is up to a second old. Thread-safe.</summary>
/// <remarks>It is empty while no subscriber has a filter. Under load, subscribers have passed only the older state.</remarks>
internal sealed class Checkpoints<TState>(int capacity)
{
    private readonly Lock gate = new();
    private readonly Queue<Checkpoint<TState>> recent = [];
    private Checkpoint<TState> newest, pinned;
    private volatile int userCount;

    public int UserCount => userCount;

    public void AddUser(FeedWindow<TState> window)
    {
        lock (gate)
        {
            userCount++;
            var (entry, state) = window.Latest;
            Add(entry.Index, state, command: default);
        }
    }

    public void RemoveUser()
    {
        lock (gate)
            if (--userCount == 0) Clear();
    }

    public void Add(LogIndex index, TState state, ReadOnlyMemory<byte> command)
    {
        if (userCount == 0) return;

        lock (gate)
        {
            if (userCount == 0 || index <= newest.Index) return;

            if (recent.Count == capacity) recent.Dequeue();
            recent.Enqueue(newest = new(newest.Index, index, state, command));
        }
    }

    /// <summary>Keeps the newest state until the next call.</summary>
    public void Pin()
    {
        lock (gate) pinned = newest;
    }

    public void Clear()
    {
        lock (gate)
        {
            recent.Clear();
            pinned = newest = default;
        }
    }

    /// <summary>Returns those after one index and up to another, oldest first; null if there are none.</summary>
    public List<Checkpoint<TState>>? Find(LogIndex after, LogIndex upTo)
    {
        lock (gate)
        {
            if (newest.Index <= after) return null;

            List<Checkpoint<TState>>? found = null;
            if (pinned.Index > after && pinned.Index <= upTo && pinned.Index < recent.Peek().Index) found = [pinned];
            foreach (var one in recent)
                if (one.Index > after && one.Index <= upTo) (found ??= []).Add(one);
            return found;
        }
    }
}
