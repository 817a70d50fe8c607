using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Reads the user's commands without waiting, so that a stream can wait for a command and a result at once.</summary>
/// <remarks>One thread at a time.</remarks>
internal sealed class CommandSource<TCommand> : IAsyncDisposable
{
    private readonly CancellationTokenSource stop;
    private readonly IAsyncEnumerator<TCommand> commands;
    private readonly Signal changed;
    private Task<bool>? pendingRead;
    private ExceptionDispatchInfo? failure;

    /// <param name="commands">The user's commands.</param>
    /// <param name="changed">Raised when <see cref="TryRead"/> found no command, and should now be called again.</param>
    /// <param name="cancellationToken">Passed on to the commands.</param>
    public CommandSource(IAsyncEnumerable<TCommand> commands, Signal changed, CancellationToken cancellationToken)
    {
        stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        this.commands = commands.GetAsyncEnumerator(stop.Token);
        this.changed = changed;
    }

    /// <summary>Whether the source has completed or failed.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Takes the next command, if there is one at the moment.</summary>
    public bool TryRead([MaybeNullWhen(false)] out TCommand command)
    {
        command = default;
        if (HasEnded || pendingRead is { IsCompleted: false }) return false;

        try
        {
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
        if (pendingRead is null or { IsCompleted: true }) return commands.DisposeAsync();

        // An async iterator must not be disposed while it runs.
        _ = pendingRead.ContinueWith(
            _ => commands.DisposeAsync().AsTask(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return default;
    }
}
