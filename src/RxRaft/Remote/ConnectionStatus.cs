namespace RxRaft;

/// <summary>The condition of a remote client's connection to one address.</summary>
/// <param name="Address">The address, as host:port.</param>
public sealed record ConnectionStatus(string Address)
{
    // Not stored as an option, whose equality would start LanguageExt's scan of all types.
    private readonly string? problem;

    /// <summary>Why there is no usable connection, in English; none if there is one.</summary>
    public Option<string> Problem { get => Optional(problem); init => problem = value.Case as string; }

    /// <summary>Whether a node of the client's cluster answers there. That node may still lack a leader.</summary>
    public bool IsConnected => problem is null;
}
