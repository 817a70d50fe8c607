using System.Diagnostics.CodeAnalysis;

namespace RxRaft;

/// <summary>This build contradicts what an earlier one has answered or stored. It stops the state machine, and reaches no caller.</summary>
/// <param name="finding">An English sentence without data of the application.</param>
[SuppressMessage("Design", "CA1064", Justification = "It never leaves the thread that applies commands")]
internal sealed class DifferentReplayException(string finding) : Exception(finding);
