using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Reactive.Threading.Tasks;

namespace RxRaft.Releases.Service;

/// <summary>How an operation checks what RxRaft tells it.</summary>
internal static class Expectations
{
    /// <exception cref="InvalidDataException">The values differ.</exception>
    public static void ExpectEqual<T>(T expected, T actual, string subject)
    {
        if (!EqualityComparer<T>.Default.Equals(expected, actual))
            throw new InvalidDataException($"{subject} is '{actual}', but must be '{expected}'");
    }

    /// <summary>Returns the first value that meets a condition. The caller does not continue on a thread of the node.</summary>
    public static Task<T> WaitForAsync<T>(this IObservable<T> values, Func<T, bool> condition, CancellationToken stop) =>
        values.FirstAsync(condition).ObserveOn(TaskPoolScheduler.Default).ToTask(stop);
}
