namespace RxRaft.Samples.Playground;

/// <summary>A command cannot be executed, or a link cannot be opened.</summary>
/// <param name="message">What is wrong, in sentences for the user.</param>
public sealed class ScriptException(string message) : Exception(message);
