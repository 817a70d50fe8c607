using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using RxRaft.Wire;

namespace RxRaft;

/// <summary>Holds back the requests of a connection for which its node has no <see cref="Credits"/>. Not thread-safe.</summary>
/// <remarks>
/// Without it the node would stop reading, and a renewal would wait in TCP behind all earlier commands. Here the sessions take turns, so
/// a batch of commands also delays neither the commands of another state machine nor reads.
/// </remarks>
/// <param name="isAwaited">Whether a caller still waits for the request with an id.</param>
internal sealed class RequestWindow(Func<ulong, bool> isAwaited)
{
    /// <summary>An abandoned command may never get a reply. So its credits are returned after this time without any reply.</summary>
    private static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(30);

    private readonly FairQueue<(string? MachineName, ulong Session), (Request Request, int Cost)> waiting =
        new(held => isAwaited(held.Request.Id));
    private readonly Dictionary<ulong, int> costs = [];
    private int inUse;
    private MonotonicTime? stalledSince;

    public bool HasWaitingRequests => !waiting.IsEmpty;

    /// <summary>Returns true if a request may be sent now. Otherwise it waits for <see cref="TryTake"/>.</summary>
    public bool TryAdmit(Request request, int cost)
    {
        if (waiting.IsEmpty && TryUseCredits(request, cost)) return true;

        waiting.Enqueue((request.StateMachine?.Name, request.Command?.Session?.Id ?? 0), (request, cost));
        return false;
    }

    /// <summary>Returns the credits of a request, if it has any: it was answered, or will not be written.</summary>
    public void Release(ulong id)
    {
        if (!costs.Remove(id, out var cost)) return;

        inUse -= cost;
        stalledSince = null;
    }

    /// <summary>Removes the next waiting request, if it may be sent now.</summary>
    public bool TryTake(MonotonicTime now, [NotNullWhen(true)] out Request? request)
    {
        request = null;
        if (!waiting.TryPeek(out var next)) return false;

        stalledSince ??= now;
        if (now - stalledSince.Value >= MaxStall) ForgetAbandonedRequests();
        if (!TryUseCredits(next.Request, next.Cost)) return false;

        waiting.Dequeue();
        request = next.Request;
        return true;
    }

    private bool TryUseCredits(Request request, int cost)
    {
        if (inUse + cost > Credits.Window) return false;

        costs.Add(request.Id, cost);
        inUse += cost;
        return true;
    }

    private void ForgetAbandonedRequests()
    {
        foreach (var id in costs.Keys.Where(id => !isAwaited(id)).ToList()) Release(id);
        stalledSince = null;
    }
}
