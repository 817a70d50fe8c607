namespace RxRaft;

/// <summary>Walks through the pages of a cursor and their commands, with a filter: for a local or a remote subscriber.</summary>
/// <remarks>One call at a time. After <see cref="ReadPage"/>, take the page's item, or else its commands one by one.</remarks>
internal sealed class FeedReader<TState> : IDisposable
{
    private readonly NodeFeed<TState> feed;
    private readonly BoundFilter<TState>? filter;
    private readonly FilterCheck<TState>? check;
    private FeedPage<TState>? page;      // only while it has commands left: a state must not stay in memory
    private int nextCommand;
    private bool wasDecoded;
    private ICommand<TState>? filtered;                             // the command that the filter has seen last

    /// <param name="filter">Null for the whole feed.</param>
    /// <param name="share">Null for a local subscriber.</param>
    public FeedReader(NodeFeed<TState> feed, FeedPosition? after, BoundFilter<TState>? filter, Share? share = null)
    {
        (this.feed, this.filter) = (feed, filter);
        Cursor = new(feed, after, filter, share ?? Share.OfNode);
        check = filter is null ? null : new(feed.FilterChecks, feed.Window, filter, after?.Index);
    }

    public FeedCursor<TState> Cursor { get; }

    public bool HasFilter => filter is not null;

    /// <summary>Whether the current page has another command.</summary>
    public bool HasCommand => page is not null;

    /// <summary>The position after all that was taken, once an item or a command has been.</summary>
    public FeedPosition Position =>
        page is null ? Cursor.Position!.Value : page.Position with { Index = page.Commands[nextCommand - 1].Index };

    /// <returns>The current page if it has commands left, or else the next one; null if the subscriber must wait.</returns>
    public FeedPage<TState>? ReadPage()
    {
        if (page is not null) return page;

        var next = Cursor.Read() ?? RepairFilter();
        if (next is not null && LacksRowKeys(next.Commands)) next = Cursor.Reset(ResetCause.TooOld);
        (page, nextCommand) = (next is { Commands.Count: > 0 } ? next : null, 0);
        return next;
    }

    /// <summary>Returns the next command of the page without taking it; null if the filter leaves it out.</summary>
    public (FeedPosition Position, AppliedCommand Command)? PeekCommand()
    {
        var command = page!.Commands[nextCommand];
        var position = page.Position with { Index = command.Index };
        wasDecoded = filter is not null && !page.IsFiltered;
        if (wasDecoded) filtered = feed.Decode(position, command.Bytes);
        if (wasDecoded && !filter!.Includes(filtered!, command)) return null;

        check?.OnIncluded(command.Index);
        return (position, command);
    }

    /// <summary>Deserializes what <see cref="PeekCommand"/> has returned last, unless the filter has needed that already.</summary>
    public ICommand<TState> Decode(FeedPosition position, ReadOnlyMemory<byte> bytes) =>
        wasDecoded ? filtered! : feed.Decode(position, bytes);

    public void TakeCommand()
    {
        if (++nextCommand == page!.Commands.Count) page = null;
    }

    /// <summary>Returns the subscriber's part of the state in a reset. Call it for each reset, on any thread.</summary>
    public TState SelectState(FeedItem<TState>.Reset reset) =>
        check is null ? reset.State : check.OnReset(reset.Position.Index, reset.State);

    /// <summary>For any thread.</summary>
    public void Dispose()
    {
        Cursor.Dispose();
        check?.Dispose();
    }

    private bool LacksRowKeys(CommandRing.Copy commands)
    {
        if (filter?.RowKeys is not { } keys) return false;

        for (var i = 0; i < commands.Count; i++)
            if (keys.AreUnknown(commands[i])) return true;
        return false;
    }

    /// <summary>Returns a reset if the filter has missed a change. It runs only when there is nothing to deliver.</summary>
    private FeedPage<TState>? RepairFilter() =>
        check is not null && Cursor.IsInHistory && check.FindMissed(Cursor.Position!.Value.Index)
            ? Cursor.Reset(ResetCause.FilterMissed)
            : null;
}
