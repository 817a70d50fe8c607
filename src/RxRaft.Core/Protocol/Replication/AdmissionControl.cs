namespace RxRaft.Protocol;

/// <summary>Limits the number of pending client requests.</summary>
internal static class AdmissionControl
{
    /// <summary>
    /// Accepts as many requests as the limit allows, in their order. Completes the others as
    /// <see cref="RequestOutcome.Busy"/>.
    /// </summary>
    /// <param name="state">The node's state.</param>
    /// <param name="requests">The new requests.</param>
    /// <param name="getId">Returns the id of a request.</param>
    /// <param name="pendingCount">The number of requests that are already pending.</param>
    /// <param name="limit">The name of the limit in <see cref="Limits"/>, and its value.</param>
    /// <param name="accept">Accepts requests. Not called if the limit allows none.</param>
    public static Transition AcceptWithinLimit<T>(
        NodeState state, Seq<T> requests, Func<T, RequestId> getId, int pendingCount, (string Name, int Value) limit,
        Func<Seq<T>, Transition> accept)
    {
        var capacity = Math.Max(0, limit.Value - pendingCount);
        if (requests.Count <= capacity) return accept(requests);

        var rejected = requests.CopyLast(requests.Count - capacity);
        var answered = state.Answer(rejected.Map(getId), CreateBusyOutcome(limit.Name, limit.Value));
        return capacity == 0 ? answered : answered.Then(_ => accept(requests.CopyFirst(capacity)));
    }

    /// <summary>Creates the outcome of a request that exceeds a limit.</summary>
    /// <param name="limit">The name of the limit in <see cref="Limits"/>.</param>
    /// <param name="value">The value of the limit.</param>
    public static RequestOutcome.Busy CreateBusyOutcome(string limit, long value) =>
        new(TextFormat.Invariant($"{limit} is {value}"));
}
