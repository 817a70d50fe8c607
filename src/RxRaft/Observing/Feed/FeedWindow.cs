using System.Collections.Generic;
using System.Threading;

namespace RxRaft;

/// <summary>The latest state of a node, and the commands that have led to it, as far as the limits allow. Thread-safe.</summary>
/// <remarks>
/// Subscribers read history and live commands from here in the same way, so there is no switch between the two. The window does not know
/// its subscribers, and never waits for one: they hold its lock only to find their place, and copy the commands outside it.
/// </remarks>
internal sealed class FeedWindow<TState>(TState initialState, Limits limits)
{
    private const int MaxPageCommands = 1_024;
    private const int MaxPageBytes = 64 << 10;

    private readonly Lock gate = new();
    private readonly CommandRing commands = new(limits.MaxFeedCommands, limits.FeedLimit);

    /// <summary>For each term from that of <see cref="Floor"/> on, its first known entry.</summary>
    private readonly List<LogPosition> termStarts = [LogPosition.Zero];

    /// <summary>The only old states in the window. With them, a subscriber misses no command at a new feature level.</summary>
    private readonly List<(LogPosition Entry, TState State)> upgrades = [];

    private (LogPosition Entry, TState State) latest = (LogPosition.Zero, initialState);
    private LogIndex restoredAt, erasedAt;
    private long epoch, commandCount;
    private StateStream<(LogIndex Index, TState State)>? states;

    /// <summary>Subscribers that keep up read the same page, one after the other.</summary>
    private (LogPosition After, LogPosition Last, CommandRing.Copy Commands) latestCopy;

    public (LogPosition Entry, TState State) Latest
    {
        get { lock (gate) return latest; }
    }

    public AppliedState<TState> Current
    {
        get { lock (gate) return new(latest.Entry, latest.State, epoch, commandCount); }
    }

    /// <summary>The window has all commands after this index.</summary>
    public LogIndex LastDropped
    {
        get { lock (gate) return Floor; }
    }

    /// <summary>The window has no command, result or state from before this index.</summary>
    public LogIndex ErasedIndex
    {
        get { lock (gate) return LogIndex.Max(restoredAt, erasedAt); }
    }

    private LogIndex Floor => LogIndex.Max(restoredAt, commands.LastRemoved);

    /// <summary>Returns the position just before this many latest commands, or the start of the window if it has fewer.</summary>
    public LogPosition FindStart(int commandCount)
    {
        lock (gate)
        {
            var index = commands.FindBefore(commandCount) ?? Floor;
            return new(GetTerm(index), index);
        }
    }

    /// <summary>Returns the stream of states. The first call creates it, so a node without observers does not fill it.</summary>
    public StateStream<(LogIndex Index, TState State)> GetStates(ObserverScheduler observers)
    {
        lock (gate)
            return states ??= new((latest.Entry.Index, latest.State), observers, new() { IsFrequent = true, IsReplaceable = _ => true });
    }

    /// <summary>Adds the next entry.</summary>
    /// <param name="applied">The entry's command, if the state machine has applied one.</param>
    /// <param name="resultSize">The memory of the command's result, in bytes.</param>
    /// <param name="entry">The position of the entry.</param>
    /// <param name="state">The state after it.</param>
    /// <param name="isConfiguration">Whether it is a configuration. A new feature level or a restore may change the state.</param>
    public void Append(in AppliedCommand? applied, int resultSize, LogPosition entry, TState state, bool isConfiguration)
    {
        lock (gate)
        {
            if (entry.Term != latest.Entry.Term) termStarts.Add(entry);
            if (isConfiguration) epoch++;
            if (isConfiguration && !SameValue.IsSameState(latest.State, state)) upgrades.Add((entry, state));
            if (applied is not null) commandCount++;
            if (applied is { } command) commands.Add(command, resultSize);
            SetLatest(entry, state);
            RemoveBelowFloor();
        }
    }

    /// <summary>Removes the commands and states before an entry. A subscriber that has got them all continues without a reset.</summary>
    public void Erase(LogIndex erasure)
    {
        lock (gate)
        {
            commands.RemoveUpTo(erasure);
            var lastUpgrade = upgrades.FindLast(upgrade => upgrade.Entry.Index < erasure).Entry.Index;
            restoredAt = LogIndex.Max(restoredAt, lastUpgrade);
            erasedAt = erasure;
            RemoveBelowFloor();
        }
    }

    /// <summary>Passes the entries of another state machine, up to this one. The stream of states gets nothing.</summary>
    /// <remarks>They begin no term, because the first entry of a leader is for all state machines.</remarks>
    public void Skip(LogPosition last)
    {
        lock (gate) latest.Entry = last;
    }

    /// <summary>Begins again at a snapshot, because the commands that it replaces are unknown.</summary>
    public void Restore(LogPosition last, TState state)
    {
        lock (gate)
        {
            commands.Clear();
            latestCopy = default;
            upgrades.Clear();
            termStarts.Clear();
            termStarts.Add(last);
            restoredAt = last.Index;
            epoch++;
            SetLatest(last, state);
        }
    }

    /// <summary>Returns what follows an entry.</summary>
    /// <param name="upTo">The last index to read, which must be after that entry. By default there is no limit.</param>
    public WindowPage<TState> Read(LogPosition after, LogIndex? upTo = null)
    {
        CommandRing.Range range;
        LogPosition last;
        bool isAtEnd;
        lock (gate)
        {
            if (FindReset(after) is { } reset) return reset;
            if (after == latest.Entry) return new(after) { IsAtEnd = true };

            var end = LogIndex.Min(FindPageEnd(after.Index.Next), upTo ?? latest.Entry.Index);
            range = commands.Find(after.Index, ref end, MaxPageCommands, MaxPageBytes);
            last = new(GetTerm(end), end);
            isAtEnd = last == latest.Entry;
            if ((latestCopy.After, latestCopy.Last) == (after, last))
                return new(last) { Commands = latestCopy.Commands, IsAtEnd = isAtEnd };
        }

        var copy = range.ToCopy();
        lock (gate)
        {
            if (FindReset(after) is { } reset) return reset;        // the commands may have been overwritten

            latestCopy = (after, last, copy);
            return new(last) { Commands = copy, IsAtEnd = isAtEnd };
        }
    }

    /// <summary>Returns the commands of one or more runs, as far as they fit into a page, or the reset before the first.</summary>
    public WindowPage<TState> Read(CommandRun[] runs)
    {
        var page = Read(runs[0].After, runs[0].Last);
        if (page.Reset is not null || runs.Length == 1) return page;

        var (copies, size) = (new List<CommandRing.Copy> { page.Commands }, page.Commands.Size);
        for (var i = 1; i < runs.Length && page.Last.Index == runs[i - 1].Last; i++)
        {
            var next = Read(runs[i].After, runs[i].Last);
            size += next.Commands.Size;
            if (next.Reset is not null || next.Last.Term != page.Last.Term || size > MaxPageBytes) break;

            copies.Add(next.Commands);
            page = next;
        }

        return page with { Commands = CommandRing.Copy.Join(copies) };
    }

    private void RemoveBelowFloor()
    {
        while (termStarts.Count > 1 && termStarts[1].Index <= Floor) termStarts.RemoveAt(0);
        while (upgrades.Count > 0 && upgrades[0].Entry.Index <= Floor) upgrades.RemoveAt(0);
        if (latestCopy.Commands.Count > 0 && latestCopy.After.Index < Floor) latestCopy = default;
    }

    /// <summary>Sets and publishes the state. Call it within the lock, so that a new stream misses no state.</summary>
    private void SetLatest(LogPosition entry, TState state)
    {
        latest = (entry, state);
        states?.Publish((entry.Index, state));
    }

    private WindowPage<TState>? FindReset(LogPosition after)
    {
        if (after.Index < Floor)
            return new(latest.Entry) { Reset = (latest.State, after.Term <= GetTerm(Floor) ? ResetCause.TooOld : ResetCause.OtherHistory) };
        if (after.Index > latest.Entry.Index || after.Term != GetTerm(after.Index))
            return new(latest.Entry) { Reset = (latest.State, ResetCause.OtherHistory) };

        foreach (var (entry, state) in upgrades)
            if (entry.Index == after.Index.Next) return new(entry) { Reset = (state, ResetCause.Upgrade) };
        return null;
    }

    /// <summary>A page has one term, and ends before an upgrade.</summary>
    private LogIndex FindPageEnd(LogIndex first)
    {
        var end = latest.Entry.Index;
        for (var i = termStarts.Count - 1; termStarts[i].Index > first; i--) end = termStarts[i].Index.Previous;
        foreach (var (entry, _) in upgrades)
            if (entry.Index > first) return LogIndex.Min(end, entry.Index.Previous);
        return end;
    }

    private Term GetTerm(LogIndex index)
    {
        var i = termStarts.Count - 1;
        while (termStarts[i].Index > index) i--;
        return termStarts[i].Term;
    }
}

/// <summary>A state, with the last entry that it contains.</summary>
/// <param name="Epoch">Counts the snapshots and configurations at this node. Within one epoch, only commands change the state.</param>
/// <param name="CommandCount">Counts the commands that this state machine has applied at this node.</param>
internal readonly record struct AppliedState<TState>(LogPosition Entry, TState State, long Epoch, long CommandCount)
{
    /// <summary>Orders the states of one node.</summary>
    public (long Epoch, ulong Index) Version => (Epoch, Entry.Index.Value);
}

/// <summary>What follows an entry in a <see cref="FeedWindow{TState}"/>: commands of one term, or a state.</summary>
/// <param name="Last">The last entry that the page covers.</param>
internal readonly record struct WindowPage<TState>(LogPosition Last)
{
    public CommandRing.Copy Commands { get; init; }

    /// <summary>With <see cref="ResetCause.OtherHistory"/>, the window does not know the entry. The node may also just be behind.</summary>
    public (TState State, ResetCause Cause)? Reset { get; init; }

    /// <summary>Whether the node had applied nothing more.</summary>
    public bool IsAtEnd { get; init; }
}
