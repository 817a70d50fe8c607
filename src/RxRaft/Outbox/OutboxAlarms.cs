using System.Collections.Generic;
using System.Threading;

namespace RxRaft;

/// <summary>Combines the problems of a node's outboxes, because a node has one alarm of each kind. Thread-safe.</summary>
/// <param name="report">Submits an input to the node.</param>
internal sealed class OutboxAlarms(Action<Input> report)
{
    private readonly Lock gate = new();
    private readonly OrderedDictionary<(object Source, AlarmKind Kind), string> problems = [];

    /// <param name="problem">Null if the source has no problem of this kind any more.</param>
    public void Set(object source, AlarmKind kind, string? problem)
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
