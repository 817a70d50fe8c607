using System.Linq;

namespace RxRaft.Tests;

/// <summary>The results of a step: messages, writes, answers to clients and reasons.</summary>
internal static class Then
{
    /// <summary>The messages, in sending order. Each must name the node as its sender, which is removed for comparisons.</summary>
    public static Effect.Send[] Sends(this Transition step) => [.. step.Effects.OfType<Effect.Send>().Select(send =>
    {
        Assert.Equal(step.State.Identity.Info, send.Message.Sender);
        return send with { Message = send.Message with { Sender = NodeInfo.None } };
    })];

    /// <summary>The only message of this kind to this node, with its sender.</summary>
    public static M SentTo<M>(this Transition step, NodeId receiver) where M : RaftMessage =>
        (M)((RaftMessage)step.MessageTo<M>(receiver) with { Sender = step.State.Identity.Info });

    /// <summary>The receivers of messages of this kind, in sending order.</summary>
    public static NodeId[] ReceiversOf<M>(this Transition step) where M : RaftMessage =>
        [.. step.Sends().Where(send => send.Message is M).Select(send => send.To)];

    /// <summary>The only message of this kind to this node.</summary>
    public static M MessageTo<M>(this Transition step, NodeId receiver) where M : RaftMessage =>
        Assert.IsType<M>(Assert.Single(step.Sends(), send => send.To == receiver && send.Message is M).Message);

    /// <summary>Assigns the new state to a variable, so that a chain of steps can continue.</summary>
    public static Transition Into(this Transition step, out NodeState state)
    {
        state = step.State;
        return step;
    }

    /// <summary>The appends to a follower, in sending order.</summary>
    public static RaftMessage.AppendEntries[] AppendsTo(this Transition step, NodeId to) =>
        [.. step.Sends().Where(send => send.To == to).Select(send => send.Message).OfType<RaftMessage.AppendEntries>()];

    /// <summary>The only message sent.</summary>
    public static RaftMessage Reply(this Transition step) => Assert.Single(step.Sends()).Message;

    /// <summary>The only message sent, which is of this kind.</summary>
    public static M Reply<M>(this Transition step) where M : RaftMessage => Assert.IsType<M>(step.Reply());

    /// <summary>The only reason of this kind.</summary>
    public static R GetReason<R>(this Transition step) where R : Reason => Assert.Single(step.Reasons.OfType<R>());

    /// <summary>The requested write, or null.</summary>
    public static Effect.Persist? Persist(this Transition step) =>
        step.Effects.OfType<Effect.Persist>().SingleOrDefault();

    /// <summary>The answers to clients of this node, in order.</summary>
    public static (RequestId Request, RequestOutcome Outcome)[] Answers(this Transition step) =>
        [.. step.Effects.OfType<Effect.Answer>().Select(answer => (answer.Request, answer.Outcome))];

    /// <summary>The only answer to a client, which is of this kind.</summary>
    public static O Answer<O>(this Transition step) where O : RequestOutcome =>
        Assert.IsType<O>(Assert.Single(step.Answers()).Outcome);

    /// <summary>The numbers of the read requests that the state machine may serve now, in order.</summary>
    public static ulong[] GetServedReads(this Transition step) =>
        [.. step.Effects.OfType<Effect.ServeReads>().SelectMany(read => read.Requests).Select(request => request.Sequence)];

    /// <summary>The round of the ReadIndex request that a follower has sent to its leader, or zero.</summary>
    public static Round GetReadRound(this NodeState follower) =>
        follower.ForwardedRequests.ActiveReadRound.Map(active => active.Round).IfNone(Round.Zero);

    public static Role.Leader GetLeaderRole(this NodeState state) => Assert.IsType<Role.Leader>(state.Role);

    /// <summary>The replication progress of a follower.</summary>
    public static FollowerProgress GetProgress(this NodeState leader, NodeId follower) => leader.GetLeaderRole().Followers[follower];

    /// <summary>Asserts that the step changes only the clock and has no effects.</summary>
    public static void ChangesNothing(this Transition step, NodeState before)
    {
        Assert.Equal(before with { Now = step.State.Now }, step.State);
        Assert.Empty(step.Effects);
    }

    /// <summary>Asserts that the message changes nothing and is ignored for this cause.</summary>
    public static void IsIgnored(this Transition step, NodeState before, IgnoreCause cause)
    {
        step.ChangesNothing(before);
        Assert.Equal(cause, step.GetReason<Reason.MessageIgnored>().Cause);
    }
}
