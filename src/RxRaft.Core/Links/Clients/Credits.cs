using Next = RxRaft.Decision<RxRaft.Links.Credits, RxRaft.Links.CreditEffect>;

namespace RxRaft.Links;

/// <summary>What happens to the <see cref="Credits"/> of a client.</summary>
internal closed record CreditInput
{
    public sealed record Tick(Traffic Traffic) : CreditInput;

    /// <summary>Bytes have arrived. So many batches of replies had been sent by then.</summary>
    public sealed record BytesRead(long BatchesSent) : CreditInput;

    /// <summary>The node has stopped reading, because the next request has this cost and does not fit.</summary>
    public sealed record Exhausted(int Cost) : CreditInput;

    /// <summary>Replies have returned credits, and so many are still in use. Only needed while the node does not read.</summary>
    public sealed record Returned(int InUse) : CreditInput;
}

/// <summary>What the <see cref="Credits"/> of a client want done.</summary>
internal enum CreditEffect { SendStatus, ResumeReading, TimeOut }

/// <summary>Limits the memory and the time that one remote client can use at a node.</summary>
/// <remarks>
/// A request holds credits until its reply is created. Without free ones the node stops reading, and TCP slows the client. Whenever its
/// pings cannot be read, the node sends statuses, so that the client does not take the node for dead.
/// </remarks>
/// <param name="Timeout">The longest time without bytes from the client, or without a returned credit while the node waits.</param>
/// <param name="Liveness">Measures the first of the two.</param>
internal sealed record Credits(TimeSpan Timeout, Liveness Liveness) : IReducer<Credits, CreditInput, CreditEffect>
{
    /// <summary>The credits that a client uses for its commands and reads.</summary>
    public const int Window = 1_024;

    /// <summary>The rest is for renewals, pings and new subscriptions.</summary>
    private const int Total = Window + 64;

    private const int BytesPerCredit = 16 << 10;
    private const int SamplesPerTimeout = 8;

    /// <summary>Half of the shortest time after which a client may leave a silent node.</summary>
    private static readonly TimeSpan StatusInterval = TimeSpan.FromMilliseconds(50);

    public MonotonicTime Deadline => Waiting.Case is Wait wait ? wait.NextStatus : Liveness.NextSample;

    private Option<Wait> Waiting { get; init; }

    /// <summary>The number of batches of replies at the latest read, and the time of the first read with that number.</summary>
    private (long Batches, MonotonicTime Since) Unanswered { get; init; }

    public static Credits Start(TimeSpan timeout, MonotonicTime now) =>
        new(timeout, Liveness.Start(Durations.Max(timeout / SamplesPerTimeout, StatusInterval), now)) { Unanswered = (0, now) };

    public static int GetCost(int frameBytes) => Math.Min(Window, 1 + frameBytes / BytesPerCredit);

    public static bool Fits(int cost, int inUse) => inUse + cost <= Total;

    public Next Step(CreditInput input, MonotonicTime now) => (Waiting.Case, input) switch
    {
        (null, CreditInput.Tick(var traffic)) => CheckSilence(Liveness.Sample(traffic, now)),
        (null, CreditInput.BytesRead(var batches)) => OnBytesRead(batches, now),
        (null, CreditInput.Exhausted(var cost)) => this with { Waiting = new Wait(cost, Stall: TimeSpan.Zero, now + StatusInterval) },

        (Wait wait, CreditInput.Returned(var inUse)) when Fits(wait.Cost, inUse) =>
            new Next(this with { Waiting = None }, CreditEffect.ResumeReading),
        (Wait wait, CreditInput.Returned) => this with { Waiting = wait with { Stall = TimeSpan.Zero } },
        (Wait wait, CreditInput.Tick) when now >= wait.NextStatus => KeepWaiting(wait, now),
        _ => this,
    };

    private Next CheckSilence(Liveness sampled)
    {
        Next next = this with { Liveness = sampled };
        return sampled.Silence < Timeout ? next : next.With(CreditEffect.TimeOut);
    }

    /// <summary>Sends statuses while bytes arrive without a reply. On a slow link, the pings wait behind a large request.</summary>
    private Next OnBytesRead(long batches, MonotonicTime now) =>
        batches != Unanswered.Batches ? this with { Unanswered = (batches, now) }
        : now - Unanswered.Since >= StatusInterval ? new Next(this, CreditEffect.SendStatus)
        : this;

    private Next KeepWaiting(Wait wait, MonotonicTime now) => new(
        this with { Waiting = wait with { Stall = wait.Stall + StatusInterval, NextStatus = now + StatusInterval } },
        wait.Stall < Timeout ? CreditEffect.SendStatus : CreditEffect.TimeOut);

    /// <param name="Cost">That of the request that waits.</param>
    /// <param name="Stall">For how long no credit has returned. Counted in ticks, so that a pause of the node does not count.</param>
    /// <param name="NextStatus">When the client gets the next one.</param>
    private sealed record Wait(int Cost, TimeSpan Stall, MonotonicTime NextStatus);
}
