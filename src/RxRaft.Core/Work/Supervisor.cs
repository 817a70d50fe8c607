using Next = RxRaft.Decision<RxRaft.Supervisor, RxRaft.SupervisorEffect>;

namespace RxRaft;

/// <summary>Decides when one piece of work under a lease starts, stops and starts again, such as leader work.</summary>
/// <remarks>
/// At most one execution exists at a time. If it fails, it is restarted, as a transient child of an Erlang supervisor is. Failures count
/// as one streak until the work makes progress. The supervisor never gives up: its owner may move the work, or raise an alarm.
/// </remarks>
/// <param name="ReportsProgress">Whether the work is known to report its progress. The length of an execution then means nothing.</param>
internal sealed record Supervisor(bool ReportsProgress = false) : IReducer<Supervisor, SupervisorInput, SupervisorEffect>
{
    /// <summary>An execution is stuck when it has ignored its cancellation for this time.</summary>
    public static readonly TimeSpan StuckAfter = TimeSpan.FromSeconds(10);

    /// <summary>An execution of work that reports nothing counts as progress after this time.</summary>
    /// <remarks>It is above the usual timeouts: 100 s for <c>HttpClient</c>, and 130 s for a TCP connect on Linux.</remarks>
    public static readonly TimeSpan LongRun = TimeSpan.FromMinutes(3);

    // Not stored as options: SetItem of a dictionary compares supervisors, which would start LanguageExt's scan of all types.
    private readonly long? token, grantedToken, finishedToken;
    private readonly FailureStreak? failures;

    public WorkPhase Phase { get; private init; } = new WorkPhase.Idle();

    /// <summary>The fencing token of the lease, while that is held.</summary>
    public Option<long> Token { get => token.ToOption(); private init => token = value.ToNullable(); }

    /// <summary>The failures since the latest progress, including those at earlier owners.</summary>
    public Option<FailureStreak> Failures { get => Optional(failures!); private init => failures = value.Case as FailureStreak; }

    /// <summary>Whether the work has failed, or was granted with a history, and has made no progress since.</summary>
    public bool AwaitsProgress { get; private init; }

    public bool IsStuck => Phase is WorkPhase.Stopping { IsStuck: true };

    public int FailureCount => Failures.Case is FailureStreak streak ? streak.Count : 0;

    /// <summary>The token of the execution that has not returned yet, whether it is cancelled or not.</summary>
    public Option<long> ActiveToken => (Phase, Token.Case) switch
    {
        (WorkPhase.Running, long token) => token,
        (WorkPhase.Stopping stopping, _) => stopping.Token,
        _ => Option<long>.None,
    };

    public MonotonicTime Deadline => Phase switch
    {
        WorkPhase.Running(var since) when AwaitsProgress && !ReportsProgress => since + LongRun,
        WorkPhase.BackingOff => NotBefore,
        WorkPhase.Stopping { IsStuck: false, Since: var since } => since + StuckAfter,
        WorkPhase.Idle or WorkPhase.Running or WorkPhase.Stopping => MonotonicTime.Never,
    };

    /// <summary>The end of the backoff.</summary>
    private MonotonicTime NotBefore { get; init; }

    /// <summary>The token of the latest grant. A leader that regains its lease in the same term continues its streak.</summary>
    private Option<long> GrantedToken { get => grantedToken.ToOption(); init => grantedToken = value.ToNullable(); }

    /// <summary>Work that has returned by itself is not started again with this token.</summary>
    private Option<long> FinishedToken { get => finishedToken.ToOption(); init => finishedToken = value.ToNullable(); }

    public Next Step(SupervisorInput input, MonotonicTime now) => (Phase, input) switch
    {
        (_, SupervisorInput.Granted(var token, _)) when Token.Is(token) => this,
        (_, SupervisorInput.Granted granted) => Withdraw(now).Then(withdrawn => withdrawn.Grant(granted, now)),
        (_, SupervisorInput.Withdrawn) => Withdraw(now),

        (WorkPhase.Running, SupervisorInput.Progressed) => EndStreak() with { ReportsProgress = true },
        (WorkPhase.Running, SupervisorInput.Returned) => EndStreak().ToIdle() with { FinishedToken = Token },
        (WorkPhase.Running, SupervisorInput.Interrupted) => ToIdle() with { Token = None },
        (WorkPhase.Running, SupervisorInput.Failed(var error)) => CountFailure(error, now).ToIdle().Start(now),
        (WorkPhase.Running, SupervisorInput.Aborted(var error)) => CountFailure(error, now).Cancel(now),

        // Work that is being stopped may fail in any way, such as with a token that its store refuses.
        (WorkPhase.Stopping, SupervisorInput.Returned or SupervisorInput.Interrupted or SupervisorInput.Failed) => ToIdle().Start(now),

        (WorkPhase.Running, SupervisorInput.Tick) when now >= Deadline => EndStreak(),
        (WorkPhase.BackingOff, SupervisorInput.Tick) when now >= Deadline => Start(now),
        (WorkPhase.Stopping stopping, SupervisorInput.Tick) when now >= Deadline => this with { Phase = stopping with { IsStuck = true } },
        _ => this,
    };

    /// <summary>Returns for how long a cancelled run has not returned; zero if there is none.</summary>
    public TimeSpan GetStoppingTime(MonotonicTime now) => Phase is WorkPhase.Stopping stopping ? now - stopping.Since : TimeSpan.Zero;

    private Supervisor ToIdle() => this with { Phase = new WorkPhase.Idle() };

    private Supervisor EndStreak() => this with { Failures = None, AwaitsProgress = false };

    private Supervisor CountFailure(string error, MonotonicTime now)
    {
        var since = Failures.Case is FailureStreak earlier ? earlier.Since : now;
        var streak = new FailureStreak(FailureCount + 1, since, now, error);
        return this with { Failures = streak, AwaitsProgress = true, NotBefore = now + streak.Backoff };
    }

    private Next Cancel(MonotonicTime now) => new(this with { Phase = new WorkPhase.Stopping(now, (long)Token) }, SupervisorEffect.Cancel);

    private Next Withdraw(MonotonicTime now)
    {
        var stopped = Phase switch
        {
            WorkPhase.Running => Cancel(now),
            WorkPhase.Stopping => this,

            // Work that has returned may have left a timer or a task running, which watches its token.
            WorkPhase.Idle when Token.IsSome && Token.IsSameAs(FinishedToken) => new Next(this, SupervisorEffect.Cancel),
            WorkPhase.Idle or WorkPhase.BackingOff => ToIdle(),
        };
        return stopped.Then(state => state with { Token = None });
    }

    private Next Grant(SupervisorInput.Granted granted, MonotonicTime now)
    {
        var holding = GrantedToken.Is(granted.Token) ? this : Inherit(granted.History, now);
        holding = holding with { Token = granted.Token, GrantedToken = granted.Token };
        return Phase is WorkPhase.Idle ? holding.Start(now) : holding;
    }

    private Supervisor Inherit(WorkHistory? history, MonotonicTime now) => this with
    {
        Failures = history is { Failures: > 0 and var count } ? new FailureStreak(count, now, now, Error: "") : None,
        AwaitsProgress = history is not null,
        NotBefore = now + (history?.Delay ?? TimeSpan.Zero),
    };

    private Next Start(MonotonicTime now) =>
        Token.IsNone || Token.IsSameAs(FinishedToken) ? this
        : now < NotBefore ? this with { Phase = new WorkPhase.BackingOff() }
        : new Next(this with { Phase = new WorkPhase.Running(now) }, SupervisorEffect.Start);
}

/// <summary>Failures that follow each other without progress between them.</summary>
/// <param name="Since">The time of the first one.</param>
/// <param name="Last">The time of the latest one.</param>
/// <param name="Error">
/// The type of the latest exception; empty if that was at an earlier owner. Its message could quote data, and health checks show this text.
/// </param>
internal sealed record FailureStreak(int Count, MonotonicTime Since, MonotonicTime Last, string Error)
{
    /// <summary>So many failures in a row move work that can move. One or two are common in healthy work.</summary>
    public const int FailuresToMove = 3;

    /// <summary>Enough for work to fail in several processes. A shorter outage of a store needs no operator.</summary>
    private static readonly TimeSpan AlarmSpan = TimeSpan.FromSeconds(30);

    private static readonly Backoff Restarts = new(Min: TimeSpan.FromSeconds(1), Max: TimeSpan.FromSeconds(10));

    public TimeSpan Backoff => GetBackoff(Count);

    /// <summary>Returns the time between the latest of so many failures and the next execution.</summary>
    public static TimeSpan GetBackoff(int count) => Restarts.GetDelay(count);

    /// <param name="span">The time from the first of these failures to the latest.</param>
    public static bool NeedsAlarm(int count, TimeSpan span) => count >= FailuresToMove && span >= AlarmSpan;
}

/// <summary>What the next owner of work must know, if the work has to show progress there.</summary>
/// <param name="Failures">The number of failures since its latest progress.</param>
/// <param name="Delay">What is left of its backoff.</param>
internal sealed record WorkHistory(int Failures, TimeSpan Delay);

internal closed record WorkPhase
{
    public sealed record Idle : WorkPhase;

    public sealed record Running(MonotonicTime Since) : WorkPhase;

    /// <summary>The last execution has failed.</summary>
    public sealed record BackingOff : WorkPhase;

    /// <summary>The execution with this token is cancelled, and has not returned.</summary>
    public sealed record Stopping(MonotonicTime Since, long Token, bool IsStuck = false) : WorkPhase;
}

internal closed record SupervisorInput
{
    /// <summary>The lease is held, in place of any with another token.</summary>
    public sealed record Granted(long Token, WorkHistory? History = null) : SupervisorInput;

    /// <summary>The lease has ended, or the work is no longer wanted.</summary>
    public sealed record Withdrawn : SupervisorInput;

    /// <summary>The execution has reported progress for the first time. Later reports would change nothing.</summary>
    public sealed record Progressed : SupervisorInput;

    /// <summary>The execution has ended without an exception.</summary>
    public sealed record Returned : SupervisorInput;

    /// <summary>The execution has ended because it was cancelled, or because the lease was over.</summary>
    public sealed record Interrupted : SupervisorInput;

    /// <param name="Error">The type of the execution's exception.</param>
    public sealed record Failed(string Error) : SupervisorInput;

    /// <summary>The execution counts as failed although it has not ended: it has missed its deadline, or its health check fails.</summary>
    public sealed record Aborted(string Error) : SupervisorInput;

    public sealed record Tick : SupervisorInput;
}

internal enum SupervisorEffect
{
    /// <summary>Starts an execution with <see cref="Supervisor.Token"/>. Its end must come back as an input.</summary>
    Start,

    /// <summary>Cancels the token of the latest run, which may have returned already.</summary>
    Cancel,
}
