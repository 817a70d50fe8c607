using System.Collections.Generic;
using System.Linq;
using System.Reactive.Disposables;

namespace RxRaft;

/// <summary>Replays the state machines that grant leases beside another one, whose commands a node rejects after a loss.</summary>
/// <param name="given">Those of the application. The built-in ones are found if the program has their packages.</param>
/// <remarks>Each replay begins at the first command that needs it. Not thread-safe.</remarks>
internal sealed class LeaseReplays(SavedLog log, IEnumerable<RaftStateMachine> given)
    : IStateMachineVisitor<Func<Fence, LogIndex, bool>>, IDisposable
{
    private readonly Dictionary<string, Func<Fence, LogIndex, bool>?> checks = [];
    private readonly CompositeDisposable replays = [];

    /// <summary>Returns whether a lease holds just before an entry; null if this program lacks its state machine.</summary>
    /// <param name="index">Not before that of the previous call.</param>
    public bool? IsGranted(Fence fence, LogIndex index)
    {
        if (!checks.TryGetValue(fence.Machine, out var check))
        {
            var stateMachine = given.FirstOrDefault(machine => machine.ProtocolName == fence.Machine) ?? FindBuiltIn(fence.Machine);
            checks[fence.Machine] = check = stateMachine?.Accept(this);
        }

        return check?.Invoke(fence, index);
    }

    public void Dispose() => replays.Dispose();

    Func<Fence, LogIndex, bool> IStateMachineVisitor<Func<Fence, LogIndex, bool>>.Visit<TState>(RaftStateMachine<TState> stateMachine)
    {
        // The commands of such a state machine have no fences.
        var replay = new LogReplay<TState>(stateMachine, log, isGranted: (_, _) => true);
        replays.Add(replay);
        return (fence, index) =>
        {
            while (replay.Position.Index.Next < index && replay.MoveNext()) { }
            return replay.IsActive && stateMachine.HoldsLease(replay.Current.State, fence);
        };
    }

    /// <remarks>Their packages depend on this one, and applications do not see their types.</remarks>
    private static RaftStateMachine? FindBuiltIn(string name) => (RaftStateMachine?)(name switch
    {
        "locks" => Type.GetType("RxRaft.DistributedLock.LockStateMachine, RxRaft.DistributedLock")?.GetField("Instance")?.GetValue(null),
        "workers" => Type.GetType("RxRaft.Coordination.WorkerStateMachine, RxRaft.Coordination")?.GetField("Instance")?.GetValue(null),
        _ => null,
    });
}
