using System.Linq;
using System.Reactive.Concurrency;
using System.Reactive.Linq;
using System.Threading.Tasks;

namespace RxRaft;

/// <summary>What the leader work of a node is doing at one moment.</summary>
/// <param name="Cancelled">The runs that are cancelled, and have not returned.</param>
/// <param name="Failing">The names of the work that restarts itself, and keeps failing.</param>
/// <param name="LastFailure">Describes work that has failed, and was not started again; null if there is none.</param>
internal sealed record LeaderWorkSample(CancelledWork[] Cancelled, string[] Failing, string? LastFailure);

/// <summary>A run of leader work whose token is cancelled.</summary>
internal sealed record CancelledWork(string Name, Task Run);

/// <summary>Raises <see cref="AlarmKind.LeaderWorkStuck"/>. While a node leads, no other node does the work that it fails to do.</summary>
/// <remarks>Durations are numbers of samples, so a pause of the whole process does not count against the work.</remarks>
internal static class LeaderWorkMonitor
{
    /// <summary>The first and the last one are 10 s apart.</summary>
    private const int WindowSamples = 3;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(5);

    /// <summary>Emits an input for each change of the alarm.</summary>
    public static IObservable<Input> Run(LeaderWorkRunner work, IScheduler scheduler) => Observable
        .Create<LeaderWorkSample>(observer => new RepeatingTimer(scheduler, SampleInterval, () =>
        {
            observer.OnNext(work.TakeSample());
            return SampleInterval;
        }))
        .Buffer(WindowSamples, skip: 1)
        .Select(window => FindProblem(window[0], window[^1]))
        .SkipWhile(problem => problem is null)
        .DistinctUntilChanged()
        .Select(Input (problem) => new Input.AlarmChanged(AlarmKind.LeaderWorkStuck, Optional(problem)));

    private static string? FindProblem(LeaderWorkSample first, LeaderWorkSample last)
    {
        if (last.Cancelled.FirstOrDefault(first.Cancelled.Contains) is { } stuck)
            return $"The work of {stuck.Name} still runs 10 s after its cancellation, and this node cannot start it again: "
                + "pass its token to every call, and restart the process";
        if (last.Failing is [var name, ..]) return $"The work of {name} has kept failing for a minute: the log has its exceptions";

        return last.LastFailure is { } failure && first.LastFailure is not null
            ? $"{failure}, and never runs again at this node: restart the process, and let the work catch its exceptions or start it again"
            : null;
    }
}
