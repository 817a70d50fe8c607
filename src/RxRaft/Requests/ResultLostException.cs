namespace RxRaft;

/// <summary>A command was applied, exactly once, but its result is not available. Do not repeat it; read the state instead.</summary>
/// <param name="reason">Why the result is not available, in English.</param>
/// <remarks>
/// A repeated request gets this exception if the stored result did not survive a snapshot or an upgrade. A remote client also gets it if
/// the result cannot be passed to it.
/// </remarks>
public sealed class ResultLostException(string reason) : RaftException($"The command was applied, but its result is lost: {reason}");
