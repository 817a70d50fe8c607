using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Serves any number of readers, such as the pages of a web server, from one state and one subscription. Thread-safe.</summary>
/// <remarks>
/// A client cannot apply commands. So a new reader gets the state that was downloaded last, and then all later commands. It has a
/// subscription of its own in two cases: until its first CaughtUp, which must be created after the reader has arrived, and while it is
/// behind the window. A slow reader therefore has no queue, and delays no other.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "Its subscription and its timer end with the client")]
internal sealed class SharedFeed<TState>(RemoteFeed<TState> feed, RequestSender sender)
{
    /// <summary>After this time, a state that has changed is downloaded again. A page should not begin with a long history.</summary>
    private static readonly TimeSpan MaxStateAge = TimeSpan.FromMinutes(1);

    /// <summary>The subscription outlasts its last reader by this time: a browser closes one page before it opens the next.</summary>
    private static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(1);

    /// <summary>A browser can name any position, and must not cause a download with each request.</summary>
    private static readonly TimeSpan MinDownloadPause = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly FeedSignal changed = new(sender.Network.Workers);
    private readonly SerialDisposable subscription = new(), idleTimer = new();
    private SharedWindow<TState>? window;        // null without a subscription
    private KeptState? kept;
    private Download? download;
    private int readerCount;

    /// <summary>The limit for the memory of the window.</summary>
    public long MaxBytes { get; init; } = Limits.Default.FeedLimit;

    private MonotonicTime Now => sender.Pool.Loop.Time;

    /// <summary>Returns the change feed, as <see cref="RemoteFeed{TState}.ReadAsync"/> does.</summary>
    /// <param name="after">Null to begin with a reset.</param>
    /// <param name="skips">Whether to begin with a reset that is later than the position.</param>
    /// <param name="cancellationToken">Ends the enumeration with an exception.</param>
    public async IAsyncEnumerable<FeedItem<TState>> ReadAsync(
        FeedPosition? after, bool skips, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var membership = AddReader();
        var (needsReset, isCaughtUp) = (skips || after is null, false);
        while (!sender.Closed.IsCancellationRequested)
        {
            if (needsReset)
            {
                if (await GetStateAsync(after, cancellationToken).ContinueInline() is not { } reset) yield break;

                after = reset.Position;
                yield return reset;
            }

            await foreach (var item in ReadSharedAsync(after!.Value, isCaughtUp, cancellationToken).ContinueInline())
            {
                after = item.Position;
                yield return item;
            }

            needsReset = true;      // if its own subscription ends by itself
            await foreach (var item in ReadAloneAsync(after.Value, cancellationToken).ContinueInline())
            {
                after = item.Position;
                isCaughtUp |= item is FeedItem<TState>.CaughtUp;
                yield return item;

                needsReset = !(isCaughtUp && TryShare(item.Position));
                if (!needsReset) break;
            }
        }
    }

    /// <summary>Ends when the window cannot serve the reader. Before its first CaughtUp, it also ends after the last item.</summary>
    private async IAsyncEnumerable<FeedItem<TState>> ReadSharedAsync(
        FeedPosition after, bool isCaughtUp, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        SharedWindow<TState>? source;
        SharedWindow<TState>.Reader? reader = null;
        lock (gate) source = window;
        while (true)
        {
            var version = changed.Version;
            FeedItem<TState>? item;
            lock (gate)
            {
                if (source is null || source != window) yield break;

                reader ??= source.CreateReader(after);
                if (reader?.IsBehind ?? !source.IsBefore(after)) yield break;

                item = (isCaughtUp ? reader?.ReadCaughtUp(Now) : null) ?? reader?.ReadChange();
            }

            if (item is not null) yield return item;
            else if (isCaughtUp) await WaitAsync(version, cancellationToken).ContinueInline();
            else yield break;
        }
    }

    /// <summary>Ends when the nodes cannot continue without a reset, so that the reader can use the shared state instead.</summary>
    private async IAsyncEnumerable<FeedItem<TState>> ReadAloneAsync(
        FeedPosition after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var changes = feed.ReadAsync(filter: null, after, allowReset: false, cancellationToken);
        await using var items = changes.ContinueInline().GetAsyncEnumerator();
        while (true)
        {
            try
            {
                if (!await items.MoveNextAsync()) yield break;
            }
            catch (RaftRequestException failure) when (failure.Cause == RejectionCause.ResetRequired)
            {
                yield break;
            }

            yield return items.Current;
        }
    }

    /// <param name="seen">The position of the reader, which must not go back in time; null for a new reader.</param>
    /// <param name="cancellationToken">Ends the wait, but not the download.</param>
    /// <returns>Null if the client was disposed.</returns>
    private async Task<FeedItem<TState>.Reset?> GetStateAsync(FeedPosition? seen, CancellationToken cancellationToken)
    {
        // A download that began before this call may return a state before the reader's position. A later download cannot.
        for (var hasWaited = false; ; hasWaited = true)
        {
            Download awaited;
            bool isNewer;
            lock (gate)
            {
                if (IsKeptStateUseful() && IsLater(kept!.Reset)) return WithCause(kept.Reset);

                isNewer = hasWaited || download is null;
                awaited = download ?? StartDownload();
            }

            for (var version = changed.Version; !awaited.Result.Task.IsCompleted; version = changed.Version)
                await WaitAsync(version, cancellationToken).ContinueInline();
            if (await awaited.Result.Task.ContinueInline() is not { } reset) return null;
            if (isNewer || IsLater(reset)) return WithCause(reset);
        }

        bool IsLater(FeedItem<TState>.Reset reset) =>
            seen is not { } position || (reset.Position.History == position.History && reset.Position.Index > position.Index);

        FeedItem<TState>.Reset WithCause(FeedItem<TState>.Reset reset) =>
            reset with { Cause = seen is null ? ResetCause.Start : IsLater(reset) ? ResetCause.TooOld : ResetCause.OtherHistory };
    }

    /// <summary>Once the commands since the state are larger than it, a new state is cheaper for a reader. Call it in the lock.</summary>
    private bool IsKeptStateUseful()
    {
        if (kept is null || window is null) return false;

        var position = kept.Reset.Position;
        var bytes = window.IsBefore(position) ? 0 : window.MeasureAfter(position);
        return bytes == 0 || (bytes <= kept.Bytes && Now - kept.ArrivedAt <= MaxStateAge);
    }

    private Download StartDownload()
    {
        var started = download = new();
        var items = feed.Observe(filter: null, after: null, allowReset: true);
        var pause = kept is null ? TimeSpan.Zero : kept.ArrivedAt + MinDownloadPause - Now;
        started.Subscription.Disposable = (pause > TimeSpan.Zero ? items.DelaySubscription(pause, sender.Pool.Loop) : items)
            .OfType<FeedItem<TState>.Reset>()
            .FirstOrDefaultAsync()
            .Subscribe(reset => OnDownloadEnded(started, reset, failure: null), failure => OnDownloadEnded(started, reset: null, failure));
        return started;
    }

    private void OnDownloadEnded(Download ended, FeedItem<TState>.Reset? reset, Exception? failure)
    {
        var state = reset is null ? null : Measure(reset);
        lock (gate)
        {
            if (download != ended) return;

            download = null;
            kept = state ?? kept;
            if (reset is not null && window is null) Subscribe(reset.Position);
        }

        if (failure is null) ended.Result.SetResult(reset);
        else ended.Result.SetException(failure);
        changed.Raise();
    }

    private KeptState Measure(FeedItem<TState>.Reset reset) =>
        new(reset, new ObjectSizes().Measure(reset.State, isInline: false, MaxBytes), Now);

    /// <summary>Returns whether the shared subscription can continue after a position that a node has just sent.</summary>
    private bool TryShare(FeedPosition position)
    {
        lock (gate)
        {
            if (window is null) Subscribe(position);
            return window!.IsBefore(position) || window.MeasureAfter(position) is not null;
        }
    }

    /// <remarks>After a failure each reader continues alone, and so gets the error itself.</remarks>
    private void Subscribe(FeedPosition after)
    {
        var target = window = new(after, MaxBytes);
        subscription.Disposable = feed.Observe(filter: null, after, allowReset: true)
            .Subscribe(item => OnItem(target, item), _ => OnEnded(target), () => OnEnded(target));
    }

    private void OnItem(SharedWindow<TState> target, FeedItem<TState> item)
    {
        var state = item is FeedItem<TState>.Reset reset ? Measure(reset) : null;
        lock (gate)
        {
            if (target != window) return;

            target.Add(item, Now);
            kept = state ?? kept;
            if (item is FeedItem<TState>.CaughtUp && !IsKeptStateUseful()) kept = null;
        }

        changed.Raise();
    }

    private void OnEnded(SharedWindow<TState> target)
    {
        lock (gate)
            if (target == window) (window, kept) = (null, null);
        changed.Raise();
    }

    private IDisposable AddReader()
    {
        lock (gate)
        {
            readerCount++;
            idleTimer.Disposable = null;
        }

        return Disposable.Create(() =>
        {
            lock (gate)
                if (--readerCount == 0) idleTimer.Disposable = sender.Pool.Loop.Schedule(IdleTime, StopIfIdle);
        });
    }

    private void StopIfIdle()
    {
        lock (gate)
        {
            if (readerCount > 0) return;

            subscription.Disposable = null;
            download?.Subscription.Dispose();
            (window, kept, download) = (null, null, null);
        }
    }

    /// <summary>Each reader continues in an action of its own, so one that blocks its thread delays no other.</summary>
    private async Task WaitAsync(long seenVersion, CancellationToken cancellationToken)
    {
        var woken = new TaskCompletionSource();
        Action wake = () => woken.TrySetResult();
        using (cancellationToken.Register(() => sender.Network.Workers.Run(wake)))
        {
            changed.Wait(seenVersion, wake);
            await woken.Task.ContinueInline();
        }

        if (cancellationToken.IsCancellationRequested) changed.Cancel(wake);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <param name="Bytes">Its memory, up to <see cref="MaxBytes"/>.</param>
    private sealed record KeptState(FeedItem<TState>.Reset Reset, long Bytes, MonotonicTime ArrivedAt);

    /// <summary>One request for the state, for all readers that need it meanwhile.</summary>
    private sealed class Download
    {
        public SingleAssignmentDisposable Subscription { get; } = new();

        /// <summary>Has null if the client was disposed.</summary>
        public TaskCompletionSource<FeedItem<TState>.Reset?> Result { get; } = new();
    }
}
