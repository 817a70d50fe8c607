using System.Collections.Generic;
using System.Threading;

namespace RxRaft.Hosting;

/// <summary>Combines what the outboxes of a node tell it, because it has one drain, and one alarm of each kind. Thread-safe.</summary>
/// <param name="report">Submits an input to the node.</param>
/// <param name="drainTimeout">How long a planned handover waits for the outboxes.</param>
internal sealed class OutboxReports(Action<Input> report, TimeSpan drainTimeout)
{
    private readonly Lock gate = new();
    private readonly OrderedDictionary<(object Source, AlarmKind Kind), string> problems = [];
    private readonly System.Collections.Generic.HashSet<object> working = [];

    /// <param name="isWorking">Whether the source runs attempts under a lease, or may start one.</param>
    public void SetWorking(object source, bool isWorking)
    {
        lock (gate)
        {
            var hasChanged = isWorking ? working.Add(source) : working.Remove(source);
            if (hasChanged) report(new Input.LeaderWorkChanged(working.Count > 0 ? drainTimeout : TimeSpan.Zero));
        }
    }

    /// <param name="problem">Null if the source has no problem of this kind any more.</param>
    public void SetAlarm(object source, AlarmKind kind, string? problem)
    {
        // Reported within the lock, so that the node gets the last change last.
        lock (gate)
        {
            if (problems.GetValueOrDefault((source, kind)) == problem) return;

            if (problem is null) problems.Remove((source, kind));
            else problems[(source, kind)] = problem;
            var texts = toSeq(problems).Filter(other => other.Key.Kind == kind).Map(other => other.Value).Distinct().Strict();
            report(new Input.AlarmChanged(kind, texts.IsEmpty ? None : string.Join(". ", texts)));
        }
    }
}
