using System.Collections.Generic;
using System.Runtime.CompilerServices;
using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Lets the commands of <c>ProposeInOrder</c> be proposed only once, however often it is subscribed to. Thread-safe.</summary>
/// <remarks>Another run would begin with the first command again. So it may follow only a run that has certainly applied nothing.</remarks>
internal sealed class SingleRun
{
    private volatile Exception? failure;
    private bool isTaken;

    /// <summary>Returns the results of a stream, which refuse a second run.</summary>
    public static IAsyncEnumerable<T> Protect<T>(IAsyncEnumerable<T> results) => new Protected<T>(results);

    /// <returns>Null if the run may begin, and must be passed to <see cref="Watch"/>. Otherwise its error.</returns>
    public Exception? TryBegin()
    {
        if (!Interlocked.Exchange(ref isTaken, true)) return null;

        // After Retry, the caller sees only the last error, and needs the counts of the first.
        return failure as CommandStreamException ?? (Exception)new InvalidOperationException(
            "This ProposeInOrder has already had a subscription or an enumeration, and another one would apply its commands again. "
            + "To continue after a failure, use ProposeResumable. To share the results, use Publish", failure);
    }

    /// <summary>Passes the results on, and notes how they end.</summary>
    public async IAsyncEnumerable<T> Watch<T>(
        IAsyncEnumerable<T> results, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await using var run = results.WithCancellation(cancellationToken).ConfigureAwait(false).GetAsyncEnumerator();
        for (var hasResult = false; ; hasResult = true)
        {
            try
            {
                if (!await run.MoveNextAsync()) break;
            }
            catch (Exception ended) when (!cancellationToken.IsCancellationRequested)
            {
                // Any other exception is that of the source, and follows the results of all its commands.
                var hadNoEffect = !hasResult && ended is not CommandStreamException { IsRetrySafe: false };
                if (hadNoEffect) Volatile.Write(ref isTaken, false);
                else failure = ended;
                throw;
            }

            yield return run.Current;
        }
    }

    private sealed class Protected<T>(IAsyncEnumerable<T> results) : IAsyncEnumerable<T>
    {
        private readonly SingleRun single = new();

        public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) => single.TryBegin() is { } refusal
            ? throw refusal
            : single.Watch(results, cancellationToken).GetAsyncEnumerator(cancellationToken);
    }
}
