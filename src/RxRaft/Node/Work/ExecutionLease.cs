using System.Threading;

namespace RxRaft;

/// <summary>The lease of one execution. An execution that is stopped while the lease is held may finish its work first.</summary>
/// <param name="IsHeld">Reads the clock, so it may say no before <paramref name="Lost"/> is cancelled.</param>
/// <param name="Lost">Also cancelled while the execution is stopping. All work under the lease may share it.</param>
internal sealed record ExecutionLease(Func<bool> IsHeld, CancellationToken Lost)
{
    /// <summary>What the commands of the execution depend on; null if they depend on nothing.</summary>
    public HeldLease? ForCommands { get; init; }
}
