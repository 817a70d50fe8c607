using System.Collections.Generic;
using System.Threading.Tasks;

namespace RxRaft.Verification.Network;

/// <summary>Keeps all that an observable emits.</summary>
internal sealed class Recorder<T>
{
    private readonly IDisposable subscription;

    public Recorder(IObservable<T> source) => subscription = source.Subscribe(Items.Add, error => Error = error, () => IsCompleted = true);

    public List<T> Items { get; } = [];

    public Exception? Error { get; private set; }

    public bool IsCompleted { get; private set; }

    public void Unsubscribe() => subscription.Dispose();
}

/// <summary>Short forms for the outcomes of calls and subscriptions.</summary>
internal static class Outcomes
{
    public static Recorder<T> Record<T>(this IObservable<T> source) => new(source);

    public static bool IsRejection(this Exception? error, RejectionCause cause) =>
        error is RaftRequestException { Outcome: RequestOutcome.Rejected rejected } && rejected.Cause == cause;

    public static Exception? GetError(this Task call) => call.Exception?.InnerException;

    public static bool IsUnknown(this Task call) => call.GetError() is RaftRequestException { Outcome: RequestOutcome.Unknown };
}
