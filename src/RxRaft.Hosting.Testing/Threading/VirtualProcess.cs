using System.Reactive;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Subjects;

namespace RxRaft.Testing;

/// <summary>One execution of an application, from start to end. Afterwards nothing that it has scheduled or awaited runs.</summary>
internal sealed class VirtualProcess : IDisposable
{
    /// <summary>The name of the property that is violated by an exception of a service.</summary>
    public const string ServiceHealth = "Service Health";

    private readonly AsyncSubject<Unit> ended = new();
    private readonly Func<bool> isPaused;
    private readonly IScheduler clock;
    private readonly TimeSpan clockOffset;
    private readonly ProcessContext context;

    /// <param name="name">That of its node or client.</param>
    /// <param name="executor">Runs its code.</param>
    /// <param name="clock">The application clock of its machine.</param>
    /// <param name="isPaused">Returns whether the clock defers its actions at the moment.</param>
    public VirtualProcess(string name, CooperativeExecutor executor, IScheduler clock, Func<bool> isPaused)
    {
        (Name, Executor, this.clock, this.isPaused) = (name, executor, clock, isPaused);
        HostedServices = new(this, TrackedWork.HostedServices);
        clockOffset = VirtualTime.GetDateOffset(clock);
        Scheduler = CreateServiceScheduler(clock);
        Time = new SchedulerTimeProvider(Scheduler);
        context = new(HostedServices);
    }

    public string Name { get; }

    public CooperativeExecutor Executor { get; }

    /// <summary>The scheduler for code of the host. Services get it within a <see cref="ServiceScheduler"/>.</summary>
    public IScheduler Scheduler { get; }

    /// <summary>The same clock and timers as <see cref="Scheduler"/>.</summary>
    public TimeProvider Time { get; }

    /// <summary>Null outside a swarm.</summary>
    public IWorkObserver? Observer { get; init; }

    /// <inheritdoc cref="TrackedWork.HostedServices"/>
    public TrackedWork HostedServices { get; }

    /// <summary>The work to which the calling code belongs.</summary>
    public TrackedWork CurrentWork => CodeOrigin.Current is CodeOrigin.OfProcess code && code.Process == this ? code.Work : HostedServices;

    /// <summary>Emits at the end. Not a token, whose callbacks would run as code of the dead process.</summary>
    public IObservable<Unit> Ended => ended;

    public bool HasEnded => ended.IsCompleted;

    public bool IsRunnable => !HasEnded && !isPaused();

    /// <inheritdoc cref="INodeHost.Bind"/>
    public IScheduler Bind(IScheduler scheduler) => new ProcessScheduler(this, scheduler, TimeSpan.Zero, isForServices: false);

    /// <summary>Like <see cref="Bind"/>, for a scheduler that the code of users may call.</summary>
    public IScheduler CreateServiceScheduler(IScheduler scheduler) =>
        new ProcessScheduler(this, scheduler, clockOffset, isForServices: true);

    /// <summary>Returns a scheduler like <see cref="Scheduler"/>, each of whose actions ends a wait of some work.</summary>
    public IScheduler CreateScheduler(TrackedWork work) => new ProcessScheduler(this, clock, clockOffset, isForServices: true, work);

    /// <summary>Returns what brings the code after an <c>await</c> back to this process, also if other code completes the task.</summary>
    /// <remarks>A task continues inline if it completes in the context of its <c>await</c>. An observer would miss that wait.</remarks>
    public SynchronizationContext GetContext(TrackedWork work) => Observer is null ? context : new ProcessContext(work);

    /// <summary>Runs code of this process now. An exception fails the test: it would end a real process.</summary>
    public void Run(Action action) => Executor.Run(this, () =>
    {
        try
        {
            action();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    });

    /// <summary>Ends the process.</summary>
    public void Dispose()
    {
        ended.OnNext(Unit.Default);
        ended.OnCompleted();
    }

    private void Fail(Exception failure) => Executor.Fail(ServiceHealth, $"{Name} has an unhandled exception: {failure.Message}", failure);

    /// <param name="isForServices">Whether users' code calls it, which may do so from any thread.</param>
    private sealed class ProcessScheduler(
        VirtualProcess process, IScheduler inner, TimeSpan wallClockOffset, bool isForServices, TrackedWork? waiting = null)
        : SchedulerLayer(inner)
    {
        public override DateTimeOffset Now => Inner.Now + wallClockOffset;

        private bool AcceptsWork => !process.HasEnded && (!isForServices || process.Executor.Admit(process));

        protected override IDisposable Enqueue(IWork work, TimeSpan? delay) =>
            AcceptsWork ? PassOn(new ProcessWork(this, work), delay) : Disposable.Empty;

        private IDisposable Run(ProcessWork due)
        {
            if (process.HasEnded) return Disposable.Empty;
            if (waiting is not null && !due.WasInterrupted && process.Observer?.Interrupt(waiting) == true)
                return PassOn(due with { WasInterrupted = true }, delay: null);

            using var turn = process.Executor.BeginTurn(waiting ?? process.HostedServices);
            try
            {
                return due.Action.Run();
            }
            catch (Exception failure)
            {
                process.Fail(failure);
                return Disposable.Empty;
            }
        }

        private sealed record ProcessWork(ProcessScheduler Scheduler, IWork Action, bool WasInterrupted = false) : IWork
        {
            public IDisposable Run() => Scheduler.Run(this);
        }
    }

    private sealed class ProcessContext(TrackedWork work) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
            // A dead process draws no random number, because a finalizer may call this.
            if (work.Process is { HasEnded: false, Observer: { } observer } && observer.ShouldYield())
                work.Process.Scheduler.Schedule(() => Post(d, state));
            else
                work.Scheduler.Schedule(() => d(state));
        }

        public override SynchronizationContext CreateCopy() => this;
    }
}
