using System.Threading;

namespace RxRaft;

/// <summary>The lease of one run. A run that is stopped while it is held may finish its work first.</summary>
/// <param name="IsHeld">Reads the clock, so it may say no before <paramref name="Lost"/> is cancelled.</param>
/// <param name="Lost">Also cancelled while the run is stopping. All work under the lease may share it.</param>
internal sealed record RunLease(Func<bool> IsHeld, CancellationToken Lost);
