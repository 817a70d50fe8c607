namespace RxRaft.Releases.Upgrade;

/// <summary>What the load asks of each service. The names are those of its endpoints.</summary>
internal enum Operation
{
    /// <summary>A plain command, and the change feed.</summary>
    Put,

    /// <summary>A command with an idempotency key, for a named state machine with the user's serializer.</summary>
    Ticket,

    /// <summary>An ordered stream.</summary>
    Stream,

    /// <summary>A named stream.</summary>
    Import,

    /// <summary>A linearizable read, a live query, a timer and the outbox.</summary>
    Order,

    Setting,

    Lock,

    /// <summary>Partitions and a job.</summary>
    Work,
}
