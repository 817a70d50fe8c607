using System.Reactive;
using System.Reactive.Concurrency;
using System.Reactive.Disposables;
using System.Reactive.Subjects;

namespace RxRaft.Testing;

/// <summary>One run of an application, from its start to its end. Afterwards nothing that it has scheduled or awaited runs.</summary>
internal sealed class VirtualProcess : IDisposable
{
    /// <summary>The name of the property that is violated by an exception of a service.</summary>
    public const string ServiceHealth = "Service Health";

    /// <summary>A <c>TestScheduler</c> begins in the year 1, where subtracting a day throws. <c>FakeTimeProvider</c> begins here.</summary>
    private static readonly DateTimeOffset FirstDay = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly AsyncSubject<Unit> ended = new();
    private readonly Func<bool> isPaused;

    /// <param name="name">That of its node or client.</param>
    /// <param name="executor">Runs its code.</param>
    /// <param name="clock">The clock of its machine.</param>
    /// <param name="isPaused">Returns whether the clock defers its actions at the moment.</param>
    public VirtualProcess(string name, CooperativeExecutor executor, IScheduler clock, Func<bool> isPaused)
    {
        (Name, Executor, this.isPaused) = (name, executor, isPaused);
        Scheduler = new ProcessScheduler(this, clock, GetWallClockOffset(clock), isForServices: true);
        Time = new SchedulerTimeProvider(Scheduler);
        Context = new ProcessContext(Scheduler);
    }

    public static TimeSpan GetWallClockOffset(IScheduler clock) =>
        clock.Now < FirstDay ? FirstDay - DateTimeOffset.MinValue : TimeSpan.Zero;

    public string Name { get; }

    public CooperativeExecutor Executor { get; }

    /// <summary>The scheduler for code of the host. Services get it within a <see cref="ServiceScheduler"/>.</summary>
    public IScheduler Scheduler { get; }

    /// <summary>The same clock and timers as <see cref="Scheduler"/>.</summary>
    public TimeProvider Time { get; }

    /// <summary>Brings the code after an <c>await</c> back to this process, also if other code completes the task.</summary>
    public SynchronizationContext Context { get; }

    /// <summary>Emits at the end. Not a token, whose callbacks would run as code of the dead process.</summary>
    public IObservable<Unit> Ended => ended;

    public bool HasEnded => ended.IsCompleted;

    public bool IsRunnable => !HasEnded && !isPaused();

    /// <inheritdoc cref="INodeHost.Bind"/>
    public IScheduler Bind(IScheduler scheduler) => new ProcessScheduler(this, scheduler, TimeSpan.Zero, isForServices: false);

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
    private sealed class ProcessScheduler(VirtualProcess process, IScheduler inner, TimeSpan wallClockOffset, bool isForServices)
        : SchedulerLayer(inner)
    {
        public override DateTimeOffset Now => Inner.Now + wallClockOffset;

        private bool AcceptsWork => !process.HasEnded && (!isForServices || process.Executor.Admit(process));

        protected override IDisposable Enqueue(IWork work, TimeSpan? delay) =>
            AcceptsWork ? PassOn(new ProcessWork(process, work), delay) : Disposable.Empty;

        private sealed class ProcessWork(VirtualProcess process, IWork work) : IWork
        {
            public IDisposable Run()
            {
                if (process.HasEnded) return Disposable.Empty;

                using var turn = process.Executor.BeginTurn(process);
                try
                {
                    return work.Run();
                }
                catch (Exception failure)
                {
                    process.Fail(failure);
                    return Disposable.Empty;
                }
            }
        }
    }

    private sealed class ProcessContext(IScheduler scheduler) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => scheduler.Schedule(() => d(state));

        public override SynchronizationContext CreateCopy() => this;
    }
}
