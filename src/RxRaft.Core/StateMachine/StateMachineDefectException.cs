namespace RxRaft.Protocol;

/// <summary>A check has found that the state machine is not a pure function. The node stops applying, and keeps its log.</summary>
/// <param name="message">Names the command, what is wrong, and the remedy.</param>
internal sealed class StateMachineDefectException(string message) : Exception(message);
