namespace RxRaft.Samples;

/// <summary>The importance of an <see cref="EventLine"/>. Live views show it as a colour.</summary>
internal enum Severity
{
    /// <summary>Happens at every node for every command. Live views omit it.</summary>
    Detail,

    /// <summary>A single message between two nodes.</summary>
    Message,

    /// <summary>Normal operation.</summary>
    Information,

    /// <summary>There is a leader.</summary>
    Success,

    /// <summary>There may be no leader, or a node cannot be reached.</summary>
    Warning,

    /// <summary>Something failed.</summary>
    Failure,
}
