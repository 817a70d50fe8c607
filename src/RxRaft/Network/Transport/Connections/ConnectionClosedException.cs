namespace RxRaft.Transport;

/// <summary>This side has closed a connection, without blaming the other one.</summary>
internal sealed class ConnectionClosedException(string message) : Exception(message);
