using System.Collections.Generic;

namespace RxRaft.Hosting;

/// <summary>The limits of one outbox. Pass them to <c>AddOutbox</c>. Each duration is above 0, and at most one day.</summary>
public sealed record OutboxOptions
{
    /// <summary>The maximum number of concurrent handler calls; at least 1. One receiver gets at most about half. By default 256.</summary>
    public int Concurrency { get; init; } = 256;

    /// <summary>The maximum number of concurrent handler calls for one receiver; at least 1. By default 16.</summary>
    /// <remarks>Items without a receiver get this many first attempts and this many retries, not counting those older than 1 s.</remarks>
    public int ReceiverConcurrency { get; init; } = 16;

    /// <summary>The time after which a handler is cancelled, which counts as a failure. By default 1 min.</summary>
    public TimeSpan HandlerTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The backoff after the first failure of an item. It doubles with each further failure. By default 1 s.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The longest backoff between two attempts of an item. By default 1 min.</summary>
    public TimeSpan MaxRetryDelay { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The age at which an item raises <see cref="AlarmKind.OutboxStuck"/>. It is not dropped. By default 1 min.</summary>
    public TimeSpan AlarmAge { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Returns the backoff after this many failures in a row, from 1.</summary>
    internal TimeSpan GetRetryDelay(int failures) => new Backoff(RetryDelay, MaxRetryDelay).GetDelay(failures);

    /// <summary>Returns a sentence for each option that is wrong.</summary>
    internal IEnumerable<string> FindProblems()
    {
        (string, int)[] counts = [(nameof(Concurrency), Concurrency), (nameof(ReceiverConcurrency), ReceiverConcurrency)];
        foreach (var (name, count) in counts)
            if (count < 1) yield return TextFormat.Invariant($"{name} is {count}: it must be at least 1");

        (string, TimeSpan)[] durations =
        [
            (nameof(HandlerTimeout), HandlerTimeout), (nameof(RetryDelay), RetryDelay), (nameof(MaxRetryDelay), MaxRetryDelay),
            (nameof(AlarmAge), AlarmAge),
        ];
        foreach (var (name, duration) in durations)
            if (duration <= TimeSpan.Zero || duration > TimeSpan.FromDays(1))
                yield return $"{name} is {duration}: it must be above 0 and at most one day";
    }
}
