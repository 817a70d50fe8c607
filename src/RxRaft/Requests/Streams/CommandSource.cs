using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Reads the user's commands without waiting, so that a stream can wait for a command and a result at once.</summary>
/// <remarks>One thread at a time.</remarks>
/// <param name="getCommands">Returns the user's commands after a number of applied ones.</param>
/// <param name="changed">Raised when <see cref="TryRead"/> found no command, and should now be called again.</param>
/// <param name="cancellationToken">Passed on to the commands.</param>
internal sealed class CommandSource<TState>(
    Func<long, IAsyncEnumerable<ICommand<TState>>> getCommands, Signal changed, CancellationToken cancellationToken) : IAsyncDisposable
{
    private readonly CancellationTokenSource stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    private IAsyncEnumerator<ICommand<TState>>? commands;       // from the first read on
    private Task<bool>? pendingRead;
    private ExceptionDispatchInfo? failure;

    public Exception? Failure => failure?.SourceException;

    /// <summary>The number of commands to skip. Set it before the first read.</summary>
    public long Start { get; set; }

    /// <summary>Whether the source has completed or failed.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Takes the next command, if there is one at the moment.</summary>
    public bool TryRead([MaybeNullWhen(false)] out ICommand<TState> command)
    {
        command = default;
        if (HasEnded || pendingRead is { IsCompleted: false }) return false;

        try
        {
            commands ??= getCommands(Start).GetAsyncEnumerator(stop.Token);
            var read = pendingRead is null ? commands.MoveNextAsync() : new(pendingRead);
            pendingRead = read.IsCompleted ? null : read.AsTask();
            if (pendingRead is not null)
            {
                pendingRead.ContinueInline().OnCompleted(changed.Raise);
                return false;
            }

            HasEnded = !read.GetAwaiter().GetResult();
            if (!HasEnded) command = commands.Current;
        }
        catch (Exception exception)
        {
            (HasEnded, failure) = (true, ExceptionDispatchInfo.Capture(exception));
        }

        return !HasEnded;
    }

    /// <summary>Throws the exception with which the source has ended, if there is one.</summary>
    public void ThrowIfFailed() => failure?.Throw();

    /// <remarks>Does not wait for a pending read, because the source may ignore its token.</remarks>
    public ValueTask DisposeAsync()
    {
        stop.Cancel();
        stop.Dispose();
        if (commands is null) return default;
        if (pendingRead is null or { IsCompleted: true }) return commands.DisposeAsync();

        // An async iterator must not be disposed while it runs.
        _ = pendingRead.ContinueWith(
            _ => commands.DisposeAsync().AsTask(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return default;
    }
}
