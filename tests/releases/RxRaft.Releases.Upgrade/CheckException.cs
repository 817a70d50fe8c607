namespace RxRaft.Releases.Upgrade;

/// <summary>The processes have not done what a step of the check expects.</summary>
internal sealed class CheckException(string message) : Exception(message);
