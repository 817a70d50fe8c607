using System.Collections.Generic;
using System.Security.Cryptography;
using System.Threading;

namespace RxRaft;

/// <summary>Finds out whether a filter has left out a command that changes the state of one subscriber.</summary>
/// <remarks>
/// Between two checkpoints without an included command, the selected state must stay the same. So a finding is always a proof. One call at
/// a time, except for <see cref="Dispose"/>.
/// </remarks>
internal sealed class FilterCheck<TState> : IDisposable
{
    /// <summary>The ratio of pause to work for all subscribers together: they take 1 % of one thread.</summary>
    private const int PausePerWork = 100;

    /// <summary>To serialize a larger selection would noticeably delay the subscriber's next items.</summary>
    private const int MaxSelectionBytes = 4 << 20;

    private const int MaxIncluded = 32;

    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(10), MinPauseAfterFinding = TimeSpan.FromSeconds(1);

    /// <summary>Stands for a state for which the filter throws, as when the subscriber's record has been removed.</summary>
    private static readonly UInt128 NoSelection = 0;

    private readonly FilterChecks<TState> shared;
    private readonly BoundFilter<TState> filter;
    private readonly Queue<LogIndex> included = [];     // the subscriber's latest commands after the baseline
    private LogIndex lastIncluded, lastDropped;         // the last of those, and the last that has left the full queue
    private (LogIndex Index, UInt128? Digest) baseline;
    private bool hasBaseline;
    private MonotonicTime pausedUntil;
    private TimeSpan lastCost;
    private bool isDisposed;

    /// <param name="after">The subscriber's position, if it has one. What it has got up to there is unknown.</param>
    public FilterCheck(FilterChecks<TState> shared, FeedWindow<TState> window, BoundFilter<TState> filter, LogIndex? after)
    {
        (this.shared, this.filter) = (shared, filter);
        if (after is { Value: > 0 } start) baseline.Index = start.Previous;
        shared.Checkpoints.AddUser(window);
    }

    /// <summary>Begins again at a state that the subscriber gets, and returns its part of that state.</summary>
    public TState OnReset(LogIndex index, TState state)
    {
        var selected = filter.SelectState(state);
        included.Clear();
        lastIncluded = lastDropped = LogIndex.Zero;
        SetBaseline(index, GetDigest(state, selected));
        return selected;
    }

    public void OnIncluded(LogIndex index)
    {
        if (index == lastIncluded) return;

        if (included.Count == MaxIncluded && !shared.IsExact) lastDropped = included.Dequeue();
        included.Enqueue(lastIncluded = index);
    }

    /// <summary>Checks the commands up to the subscriber's position, unless it pauses. A finding is reported.</summary>
    /// <returns>Whether the subscriber needs a reset.</returns>
    public bool FindMissed(LogIndex position)
    {
        var start = shared.Now;
        if (start < pausedUntil || shared.Checkpoints.Find(baseline.Index, position) is not { } checkpoints) return false;

        var hasMissed = Check(checkpoints);

        // The lower of two costs, because one may include a garbage collection.
        var cost = shared.Now - start;
        var pause = Durations.Min(Durations.Min(cost, lastCost) * PausePerWork * shared.Checkpoints.UserCount, MaxPause);
        pausedUntil = shared.Now + (hasMissed ? Durations.Max(pause, MinPauseAfterFinding) : pause);
        lastCost = cost;
        return hasMissed;
    }

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref isDisposed, true)) shared.Checkpoints.RemoveUser();
    }

    /// <remarks>It selects only at both ends of each run of checkpoints without an included command, and at the last checkpoint.</remarks>
    private bool Check(List<Checkpoint<TState>> checkpoints)
    {
        while (checkpoints is not [])
        {
            // A subscriber that has begun at a position has no baseline yet, and takes the first checkpoint.
            var quiet = hasBaseline ? checkpoints.FindAll(one => IsQuietUntil(one.Index)) : [];
            if (quiet is [])
            {
                checkpoints.RemoveRange(0, PassIncluded(checkpoints));
                continue;
            }

            if (baseline.Digest is not null && FindChange(quiet) is { } command)
            {
                shared.ReportMissed(filter.Name, command);
                return true;
            }

            SetBaseline(quiet[^1].Index, baseline.Digest ?? GetDigest(quiet[^1].State));
            checkpoints.RemoveRange(0, quiet.Count);
        }

        return false;
    }

    private bool IsQuietUntil(LogIndex index) => lastDropped <= baseline.Index && !(included.TryPeek(out var next) && next <= index);

    /// <summary>Moves the baseline over the first checkpoints, which follow included commands, and returns their number.</summary>
    private int PassIncluded(List<Checkpoint<TState>> checkpoints)
    {
        var end = 0;
        do SetBaseline(checkpoints[end++].Index, digest: null);
        while (end < checkpoints.Count && !IsQuietUntil(checkpoints[end].Index));

        baseline.Digest = GetDigest(checkpoints[end - 1].State);
        return end;
    }

    private void SetBaseline(LogIndex index, UInt128? digest)
    {
        baseline = (index, digest);
        hasBaseline = true;
        while (included.TryPeek(out var next) && next <= index) included.Dequeue();
    }

    /// <returns>Null if the selection is the same after these checkpoints. Otherwise the command, or no bytes if it is unknown.</returns>
    private ReadOnlyMemory<byte>? FindChange(List<Checkpoint<TState>> quiet)
    {
        if (!Differs(quiet[^1])) return null;

        var position = Math.Max(0, quiet.FindIndex(Differs));
        var lastUnchanged = position == 0 ? baseline.Index : quiet[position - 1].Index;
        return quiet[position].Previous <= lastUnchanged ? quiet[position].Command : ReadOnlyMemory<byte>.Empty;

        bool Differs(Checkpoint<TState> checkpoint) => GetDigest(checkpoint.State) is { } digest && digest != baseline.Digest;
    }

    private UInt128? GetDigest(TState state)
    {
        try
        {
            return GetDigest(state, filter.SelectState(state));
        }
        catch (RaftRequestException)
        {
            return NoSelection;
        }
    }

    /// <returns>Null if the selection is not checked.</returns>
    private UInt128? GetDigest(TState state, TState selected)
    {
        // Such a filter has no part of the state. Its subscribers want only certain commands.
        if (SameValue.IsSameState(state, selected)) return null;

        try
        {
            var buffer = SerializationBuffer.Rent(MaxSelectionBytes);
            shared.Serializer.Serialize(selected, buffer);
            Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
            SHA256.HashData(buffer.WrittenSpan, hash);
            buffer.Return();
            return BitConverter.ToUInt128(hash);
        }
        catch (Exception)
        {
            return null;        // it is too large, or only a subscriber in this process can use it
        }
    }
}
