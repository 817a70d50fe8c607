using System.Reactive.Concurrency;
using System.Threading.Tasks;

namespace RxRaft.Hosting;

/// <summary>What the remote clients and the state machines of a host get from their process. A simulation replaces it.</summary>
internal interface IProcessEnvironment
{
    INetwork Network { get; }

    /// <summary>The host, the program and the process id, as in <c>web-1/Shop/4711</c>.</summary>
    string ProcessName { get; }

    /// <summary>The clock for timeouts. It is not that of the application, which may be a fake.</summary>
    TimeProvider Time { get; }

    /// <summary>The date of the machine. Unlike <see cref="Time"/>, it follows a wall clock that a simulation sets.</summary>
    DateTimeOffset WallClock { get; }

    WorkTracker Work { get; }

    /// <summary>How long the host waits for its services to stop; null if its options say that.</summary>
    TimeSpan? ShutdownTimeout { get; }

    /// <summary>Returns a new random id.</summary>
    Guid CreateId();

    /// <summary>Returns a scheduler on the protocol clock. The caller disposes of it, if it is disposable.</summary>
    IScheduler CreateLeaseScheduler(string threadName);

    /// <summary>Returns a scheduler on the same thread that uses the application clock. A real process returns the argument.</summary>
    /// <remarks>See <see cref="Protocol.NodeState.ApplicationTime"/>.</remarks>
    IScheduler WithApplicationClock(IScheduler scheduler) => scheduler;

    /// <summary>Lets the process report a failure when it exits, unless the application has set an exit code.</summary>
    void SetFailureExitCode();

    /// <summary>Like <see cref="SetFailureExitCode"/>, but it also replaces a 0 that <c>Main</c> returns.</summary>
    void EnforceFailureExitCode();

    /// <summary>Runs an action when the process ends by itself, after those that were added earlier.</summary>
    /// <param name="maxDelay">For how long the process waits for the task.</param>
    void OnExit(Func<Task> action, TimeSpan maxDelay);

    /// <summary>Ends the process with the code 1, without any cleanup. Returns at once.</summary>
    /// <param name="log">Writes the message. It may block.</param>
    /// <param name="flushTime">The time until the exit, in which loggers can write their queues.</param>
    void Exit(string message, Action log, TimeSpan flushTime);
}

/// <summary>The real process.</summary>
internal sealed class SystemProcess : IProcessEnvironment
{
    public static string Name { get; } =
        TextFormat.Invariant($"{Environment.MachineName}/{AppDomain.CurrentDomain.FriendlyName}/{Environment.ProcessId}");

    public INetwork Network => SocketNetwork.Default;

    public string ProcessName => Name;

    public TimeProvider Time => TimeProvider.System;

    public DateTimeOffset WallClock => Time.GetUtcNow();

    public WorkTracker Work => WorkTracker.None;

    public TimeSpan? ShutdownTimeout => null;

    public void OnExit(Func<Task> action, TimeSpan maxDelay) => AppDomain.CurrentDomain.ProcessExit += (_, _) =>
    {
        var start = Time.GetTimestamp();
        var task = action();
        Task.WaitAny([task], Durations.Max(TimeSpan.Zero, maxDelay - Time.GetElapsedTime(start)));
    };

    public void Exit(string message, Action log, TimeSpan flushTime) => ProcessExit.Begin(message, log, flushTime);

    public Guid CreateId() => Guid.NewGuid();

    public IScheduler CreateLeaseScheduler(string threadName) => new LeaseScheduler(threadName);

    public void EnforceFailureExitCode() => AppDomain.CurrentDomain.ProcessExit += (_, _) => SetFailureExitCode();

    public void SetFailureExitCode()
    {
        if (Environment.ExitCode == 0) Environment.ExitCode = 1;
    }
}
