namespace RxRaft.Samples.Playground;

/// <summary>A step of an <see cref="IndexedRun"/> with its result.</summary>
/// <param name="StateBefore">The state before the step; null at position 0.</param>
/// <param name="Input">The input; null at position 0, and if it cannot be decoded.</param>
/// <param name="Transition">The result. If the step has failed, it has the state before, or a recorded one, and nothing else.</param>
/// <param name="Failure">The message of the exception, if decoding or the step has failed; otherwise null.</param>
internal sealed record ReplayedStep(NodeState? StateBefore, Input? Input, Transition Transition, string? Failure);
