using System.Globalization;

namespace RxRaft.Samples.Playground;

/// <summary>Shows whether two runtimes, such as the browser's and the desktop's, compute the same simulation.</summary>
public static class SelfCheck
{
    /// <summary>Simulates proposals, a crash of the leader, a restart and a cut link, and returns a digest of the end.</summary>
    /// <param name="seed">Determines the cluster and the actions.</param>
    /// <param name="minSeconds">The actions are repeated for this virtual time, but at least twice: about 600 effects.</param>
    /// <returns>The number of moments, and a hash of all final states and the results of requests: <c>412-9f2c61d07a3b55e8</c>.</returns>
    /// <exception cref="ScriptException">A safety property did not hold, or the run has reached a limit.</exception>
    public static string GetFingerprint(ulong seed, int minSeconds = 0)
    {
        var simulation = Run(seed, minSeconds);
        var hash = new Fnv1aHash();
        foreach (var node in simulation[^1].Nodes) AddState(hash, node.State);
        foreach (var item in simulation.GetEvents(0))
            if (item.Text is { } text) hash.Add(text).Add((ulong)item.At.Ticks);
        return string.Create(CultureInfo.InvariantCulture, $"{simulation.Count}-{hash.Value:x16}");
    }

    internal static Simulation Run(ulong seed, int minSeconds)
    {
        var (simulation, random) = (Simulation.Create(seed), new SeededRandom(seed).Fork());
        for (var round = 0; round < 2 || simulation.Duration < TimeSpan.FromSeconds(minSeconds); round++)
        {
            var leader = AwaitLeader();
            var (first, second) = (ChoosePeer(leader), ChoosePeer(leader));
            Execute($"put {leader} a {random.NextInt(1000)}", 0, 20);
            Execute($"put {first} b {random.NextInt(1000)}", 20, 120);
            Execute($"crash {leader}", 0, 50);
            Execute($"cut {second} {ChoosePeer(second)}", 0, 50);
            Execute($"put {second} a {random.NextInt(1000)}", 0, 0);
            AwaitLeader();
            Execute($"start {leader}", 50, 100);
            Execute($"get {leader} a", 20, 50);
            Execute("heal", 250, 350);
        }

        ThrowIfEnded();
        return simulation;

        NodeId ChoosePeer(NodeId node) => new((node.Value + (ulong)random.NextInt(4)) % 5 + 1);

        void Execute(string command, int minPause, int maxPause)
        {
            simulation.Execute(command);
            simulation.RunUntil(simulation.Duration + TimeSpan.FromMilliseconds(minPause + random.NextInt(maxPause - minPause + 1)));
        }

        NodeId AwaitLeader()
        {
            for (; ; simulation.RunToNextMoment(TimeSpan.FromSeconds(1)))
            {
                ThrowIfEnded();
                if (simulation[^1].FindLeader() is { } leader) return leader.Self;
            }
        }

        void ThrowIfEnded()
        {
            if (simulation.EndReason is { } reason) throw new ScriptException($"Seed {seed}: {reason}");
        }
    }

    /// <summary>Names the fields, because reflection sees other members in a trimmed app.</summary>
    private static void AddState(Fnv1aHash hash, NodeState state)
    {
        hash.Add(state.Self.Value).Add(state.CurrentTerm.Value).Add(state.VotedFor.IfNone(default(NodeId)).Value)
            .Add(state.Role.GetType().Name).Add(state.LeaderId.IfNone(default(NodeId)).Value)
            .Add(state.CommitIndex.Value).Add(state.LastApplied.Value).Add(state.DurableIndex.Value).Add((ulong)state.AppliedSize)
            .Add(state.Round.Value).Add(state.Randomness.State)
            .Add(state.Now).Add(state.LastLeaderContact).Add(state.ElectionDeadline).Add(state.NextDeadline)
            .Add(state.LeaseEnd.IfNone(MonotonicTime.Never));
        foreach (var entry in state.Log.EntriesAfter(state.Log.Base.Index))
            hash.Add(entry.Term.Value)
                .Add(entry.Payload is Payload.Command command ? Convert.ToHexString(command.Bytes.Span) : entry.Payload.GetType().Name);
        if (state.Role is not Role.Leader leader) return;

        foreach (var peer in state.Configuration.Members)
            if (peer != state.Self) hash.Add(leader.Followers[peer].MatchIndex.Value);
    }

    /// <summary>FNV-1a with 64 bits. Unlike <see cref="HashCode"/>, it is the same in every process.</summary>
    private sealed class Fnv1aHash
    {
        private const ulong Prime = 1099511628211;

        public ulong Value { get; private set; } = 14695981039346656037;

        public Fnv1aHash Add(ulong number)
        {
            for (var shift = 0; shift < 64; shift += 8) Value = (Value ^ (byte)(number >> shift)) * Prime;
            return this;
        }

        public Fnv1aHash Add(MonotonicTime time) => Add((ulong)time.SinceStart.Ticks);

        public Fnv1aHash Add(string text)
        {
            foreach (var character in text) Value = (Value ^ character) * Prime;
            return Add((ulong)text.Length);
        }
    }
}
