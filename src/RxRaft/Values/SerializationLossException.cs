namespace RxRaft;

/// <summary>A value would not be read back as it was written. A command is then not proposed, and a snapshot is discarded.</summary>
internal sealed class SerializationLossException(string message, Exception? cause = null) : InvalidOperationException(message, cause);
