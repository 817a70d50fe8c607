using RxRaft;
using RxRaft.Protocol;

namespace Examples.Walk;

[System.Diagnostics.CodeAnalysis.Experimental("RXRAFT001")]
// begin-snippet: raft-as-a-scan-step-election-by-hand-2
public static class ByHand
{
    public static void Run(TextWriter output)
    {
        var states = new Dictionary<NodeId, NodeState>();
        var pending = new List<(NodeId To, Input Input)>();
        var now = MonotonicTime.Zero;

        foreach (var node in Nodes.Configuration.Members) Keep(Nodes.Boot(node));
        while (pending.Count > 0) Deliver(pending[0].To);       // the blank nodes form a cluster, still without a leader

        var (s1, s2) = (new NodeId(1), new NodeId(2));
        now = states[s1].ElectionDeadline;
        pending.Add((s1, new Input.Tick()));
        Print(Deliver(s1));     // the election timeout
        Print(Deliver(s2));     // the request for a pre-vote
        Print(Deliver(s1));     // the pre-vote of S2
        Print(Deliver(s1));     // the disk of S1 has the term and the vote
        Print(Deliver(s2));     // the request for a vote
        Print(Deliver(s1));     // the vote of S2

        Transition Deliver(NodeId node)
        {
            var oldest = pending.First(delivery => delivery.To == node);
            pending.Remove(oldest);
            return Keep(Raft.Step(states[node], oldest.Input with { At = now }));
        }

        Transition Keep(Transition step)
        {
            states[step.State.Self] = step.State;
            pending.AddRange(Nodes.Perform(step));
            return step;
        }

        void Print(Transition step)
        {
            output.WriteLine($"{step.State.Self} is {step.State.Role.GetType().Name} in {step.State.CurrentTerm}");
            foreach (var reason in step.Reasons) output.WriteLine($"  reason: {reason}");
            foreach (var effect in step.Effects) output.WriteLine($"  effect: {Describe(effect)}");
        }
    }

    private static string Describe(Effect effect) =>
        effect is Effect.Send send ? $"Send {send.Message.GetType().Name} to {send.To}" : effect.GetType().Name;
}
// end-snippet
