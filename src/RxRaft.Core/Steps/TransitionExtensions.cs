namespace RxRaft.Protocol;

/// <summary>Creates transitions from a state.</summary>
internal static class TransitionExtensions
{
    /// <summary>Creates a transition without effects and reasons.</summary>
    public static Transition ToTransition(this NodeState state) => new(state, [], []);

    /// <summary>Creates a transition with one reason.</summary>
    public static Transition WithReason(this NodeState state, Reason reason) => state.ToTransition().WithReason(reason);

    /// <summary>Creates a transition that sends one message.</summary>
    public static Transition Send(this NodeState state, NodeId to, RaftMessage message) => state.ToTransition().Send(to, message);

    /// <summary>Creates a transition that completes one client request.</summary>
    public static Transition Answer(this NodeState state, RequestId request, RequestOutcome outcome) =>
        new(state, Seq1<Effect>(new Effect.Answer(request, outcome)), []);

    /// <summary>Creates a transition that rejects one request.</summary>
    public static Transition Reject(this NodeState state, RequestId request, RejectionCause cause, string reason) =>
        state.Answer(request, new RequestOutcome.Rejected(cause, reason));

    /// <summary>Creates a transition that completes several client requests with the same outcome.</summary>
    public static Transition Answer(this NodeState state, Seq<RequestId> requests, RequestOutcome outcome) =>
        new(state, requests.Map(Effect (request) => new Effect.Answer(request, outcome)).Strict(), []);
}
