using Next = RxRaft.Decision<RxRaft.Supervisor, RxRaft.SupervisorEffect>;

namespace RxRaft;

/// <summary>Decides when one piece of work under a lease starts, stops and starts again: leader work, or that on a partition.</summary>
/// <remarks>
/// At most one run exists at a time. A run that fails is restarted, as a transient child of an Erlang supervisor is. Where that supervisor
/// would give up, this one reports its <see cref="Health"/> and keeps trying: its owner may be able to move the work.
/// </remarks>
internal sealed record Supervisor : IReducer<Supervisor, SupervisorInput, SupervisorEffect>
{
    /// <summary>Work is <see cref="WorkHealth.Failing"/> or <see cref="WorkHealth.Stuck"/> after this time.</summary>
    public static readonly TimeSpan UnhealthyAfter = TimeSpan.FromSeconds(10);

    /// <summary>Two errors within minutes are common in healthy work, and must not move it.</summary>
    private const int MinFailures = 3;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromSeconds(1), MaxBackoff = TimeSpan.FromSeconds(10);

    /// <summary>Above the usual timeouts, such as the 100 s of <c>HttpClient</c>. A failure after a longer run is a new one.</summary>
    private static readonly TimeSpan LongRun = TimeSpan.FromMinutes(2);

    /// <summary>Up to this length, runs that fail equally late show a timeout, such as the 130 s for a TCP connect on Linux.</summary>
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(5);

    public static TimeSpan MaxProbation => MaxTimeout + UnhealthyAfter;

    public WorkPhase Phase { get; private init; } = new WorkPhase.Idle();

    public WorkHealth Health { get; private init; }

    /// <summary>The fencing token of the lease, while that is held.</summary>
    public Option<long> Token { get; private init; }

    /// <summary>The latest failures under this lease.</summary>
    public Option<FailureStreak> Failures { get; private init; }

    /// <summary>How long a run must last until the work counts as <see cref="WorkHealth.Working"/> again.</summary>
    public TimeSpan Probation { get; private init; }

    /// <summary>The token of the run that has not returned yet, whether it is cancelled or not.</summary>
    public Option<long> ActiveToken => (Phase, Token.Case) switch
    {
        (WorkPhase.Running, long token) => token,
        (WorkPhase.Stopping stopping, _) => stopping.Token,
        _ => Option<long>.None,
    };

    public MonotonicTime Deadline => (Phase, Health) switch
    {
        (WorkPhase.Running(var since), not WorkHealth.Working) => since + Probation,
        (WorkPhase.BackingOff(var until), _) => until,
        (WorkPhase.Stopping(var since, _), not WorkHealth.Stuck) => since + UnhealthyAfter,
        _ => MonotonicTime.Never,
    };

    /// <summary>Work that has returned by itself is not started again with this token.</summary>
    private Option<long> FinishedToken { get; init; }

    public Next Step(SupervisorInput input, MonotonicTime now) => (Phase, input) switch
    {
        (_, SupervisorInput.Granted(var token, _)) when Token.Is(token) => this,
        (_, SupervisorInput.Granted granted) => Withdraw(now).Then(withdrawn => withdrawn.Grant(granted, now)),
        (_, SupervisorInput.Withdrawn) => Withdraw(now),

        (WorkPhase.Running, SupervisorInput.Returned) => ToIdle() with { FinishedToken = Token, Failures = None },
        (WorkPhase.Running, SupervisorInput.Interrupted) => ToIdle() with { Token = None, Failures = None },
        (WorkPhase.Running(var since), SupervisorInput.Failed failed) => BackOff(failed, now - since, now),

        // Work that is being stopped may fail in any way, such as with a token that its store refuses.
        (WorkPhase.Stopping, SupervisorInput.Returned or SupervisorInput.Interrupted or SupervisorInput.Failed) => ToIdle().Start(now),

        (WorkPhase.Running, SupervisorInput.Tick) when now >= Deadline => this with { Health = WorkHealth.Working },
        (WorkPhase.BackingOff, SupervisorInput.Tick) when now >= Deadline => Run(now),
        (WorkPhase.Stopping, SupervisorInput.Tick) when now >= Deadline => this with { Health = WorkHealth.Stuck },
        _ => this,
    };

    /// <summary>Returns for how long a cancelled run has not returned; zero if there is none.</summary>
    public TimeSpan GetStoppingTime(MonotonicTime now) => Phase is WorkPhase.Stopping stopping ? now - stopping.Since : TimeSpan.Zero;

    private Supervisor ToIdle() => this with { Phase = new WorkPhase.Idle(), Health = WorkHealth.Working };

    private Next Withdraw(MonotonicTime now)
    {
        var withdrawn = this with { Token = None, Failures = None };
        return (Phase, Token.Case) switch
        {
            (WorkPhase.Running, long token) =>
                new Next(withdrawn.ToIdle() with { Phase = new WorkPhase.Stopping(now, token) }, SupervisorEffect.Cancel),
            (WorkPhase.Stopping, _) => withdrawn,
            _ => withdrawn.ToIdle(),
        };
    }

    private Next Grant(SupervisorInput.Granted granted, MonotonicTime now)
    {
        var holding = this with { Token = granted.Token, Probation = granted.Probation };
        return Phase is WorkPhase.Idle ? holding.Start(now) : holding;
    }

    /// <summary>Makes the first run under a lease.</summary>
    private Next Start(MonotonicTime now) => Token.IsNone || Token.IsSameAs(FinishedToken)
        ? this
        : (this with { Health = Probation > TimeSpan.Zero ? WorkHealth.Unproven : WorkHealth.Working }).Run(now);

    private Next Run(MonotonicTime now) => new(this with { Phase = new WorkPhase.Running(now) }, SupervisorEffect.Start);

    private Supervisor BackOff(SupervisorInput.Failed failed, TimeSpan runLength, MonotonicTime now)
    {
        var earlier = Failures.Case as FailureStreak;
        var isTimeout = runLength < MaxTimeout && (runLength - earlier?.RunLength)?.Duration() < UnhealthyAfter;
        var hasMadeProgress = failed.HasMadeProgress.IfNone(runLength >= LongRun && !isTimeout);
        var streak = earlier is null || hasMadeProgress
            ? new FailureStreak(now, Count: 1, FirstBackoff, runLength, failed.Error)
            : new FailureStreak(earlier.Since, earlier.Count + 1, Durations.Min(2 * earlier.Backoff, MaxBackoff), runLength, failed.Error);
        return this with
        {
            Phase = new WorkPhase.BackingOff(now + streak.Backoff),
            Health = streak.Count >= MinFailures && now - streak.Since >= UnhealthyAfter ? WorkHealth.Failing : WorkHealth.Unproven,
            Failures = streak,

            // Work that fails after a timeout seems healthy until then, so the next run must last longer than this one.
            Probation = hasMadeProgress ? UnhealthyAfter : Durations.Min(runLength + UnhealthyAfter, MaxProbation),
        };
    }
}

/// <summary>Failures that follow each other without a long run between them.</summary>
/// <param name="Since">The time of the first one.</param>
/// <param name="Count">Their number.</param>
/// <param name="Backoff">The backoff after the latest one.</param>
/// <param name="RunLength">That of the run that has failed last.</param>
/// <param name="Error">The type of the latest exception. Its message could quote data, and health checks show this text.</param>
internal sealed record FailureStreak(MonotonicTime Since, int Count, TimeSpan Backoff, TimeSpan RunLength, string Error);

/// <summary>Whether work gets done, from the best to the worst. The numbers are stored.</summary>
internal enum WorkHealth
{
    /// <summary>No problem is known.</summary>
    Working = 0,

    /// <summary>It has failed, here or elsewhere, and has not run for its probation since.</summary>
    Unproven = 1,

    /// <summary>It keeps failing.</summary>
    Failing = 2,

    /// <summary>A run ignores its cancellation, so no other can start.</summary>
    Stuck = 3,
}

internal abstract record WorkPhase
{
    private WorkPhase() { }

    public sealed record Idle : WorkPhase;

    public sealed record Running(MonotonicTime Since) : WorkPhase;

    /// <summary>The last run has failed.</summary>
    public sealed record BackingOff(MonotonicTime Until) : WorkPhase;

    /// <summary>The run with this token is cancelled, and has not returned.</summary>
    public sealed record Stopping(MonotonicTime Since, long Token) : WorkPhase;
}

internal abstract record SupervisorInput
{
    private SupervisorInput() { }

    /// <summary>The lease is held, in place of any with another token.</summary>
    /// <param name="Probation">Above zero if the work has failed elsewhere.</param>
    public sealed record Granted(long Token, TimeSpan Probation = default) : SupervisorInput;

    /// <summary>The lease has ended, or the work is no longer wanted.</summary>
    public sealed record Withdrawn : SupervisorInput;

    /// <summary>The run has ended without an exception.</summary>
    public sealed record Returned : SupervisorInput;

    /// <summary>The run has ended because it was cancelled, or because the lease was over.</summary>
    public sealed record Interrupted : SupervisorInput;

    /// <param name="Error">The type of the run's exception.</param>
    /// <param name="HasMadeProgress">Whether the run has got work done before. If that is unknown, a long run counts as such.</param>
    public sealed record Failed(string Error, Option<bool> HasMadeProgress = default) : SupervisorInput;

    public sealed record Tick : SupervisorInput;
}

internal enum SupervisorEffect
{
    /// <summary>Starts a run with <see cref="Supervisor.Token"/>. Its end must come back as an input.</summary>
    Start,

    Cancel,
}
