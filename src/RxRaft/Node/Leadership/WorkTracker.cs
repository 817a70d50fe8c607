using System.Threading;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>Learns which work of the application runs in a process. Only a simulation listens, to report it and to target it.</summary>
internal class WorkTracker
{
    public static readonly WorkTracker None = new();

    /// <summary>Announces work that is registered, and so should run in some process.</summary>
    public virtual void Expect(string name) { }

    /// <summary>Calls work on this thread.</summary>
    /// <param name="work">Null for code that is not the application's.</param>
    public virtual Task RunAsync(WorkId? work, Func<Task> run) => run();

    /// <summary>Runs a service that claims that it can restart. A simulation tries that out.</summary>
    public virtual Task RunRestartableAsync(Type service, ServiceInstance run, CancellationToken stop) => run(_ => { }, stop);

    /// <summary>Announces a lease under which the application works by itself, such as a lock.</summary>
    /// <returns>Announces its release; null if that is of no interest.</returns>
    public virtual IDisposable? Hold(WorkId work) => null;
}

/// <summary>Creates and starts one instance of a hosted service, and stops it when the token is cancelled.</summary>
/// <param name="onStarted">Called as code of that instance, with the task of its <c>ExecuteAsync</c>.</param>
internal delegate Task ServiceInstance(Action<Task> onStarted, CancellationToken stop);

/// <summary>A piece of work, which has the same id in every process.</summary>
/// <param name="Name">Names the work in the whole cluster.</param>
/// <param name="Instance">Tells apart what may run at the same time, such as <c>partition 3</c>.</param>
internal sealed record WorkId(string Name, string Instance = "")
{
    /// <summary>For how long a silent process keeps it: zero if it moves with the leadership, and null if it never moves.</summary>
    public TimeSpan? LeaseLifetime { get; init; }

    /// <summary>Whether its process exits at a lost lease. Such work has no crash-loop backoff.</summary>
    public bool ExitsOnPurpose { get; init; }

    public static WorkId OfLeader(string name) => new($"leader:{name}") { LeaseLifetime = TimeSpan.Zero };

    public override string ToString() => Instance == "" ? Name : $"{Name} ({Instance})";
}
