namespace RxRaft;

/// <summary>The condition of a remote client's connection to one address.</summary>
public sealed record ConnectionStatus
{
    /// <summary>The address, as host:port.</summary>
    public required string Address { get; init; }

    /// <summary>Why there is no usable connection, in English; null if there is one.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether a node of the client's cluster answers there. That node may still lack a leader.</summary>
    public bool IsConnected => Problem is null;
}
