namespace RxRaft.Testing;

/// <summary>The cause of a lost message.</summary>
[Experimental("RXRAFT001")]
public enum LossCause
{
    /// <summary>A random loss: see <see cref="NetworkFaults.LossProbability"/>.</summary>
    RandomLoss,

    /// <summary>The link was blocked when the message was sent, or when it should have arrived.</summary>
    LinkBlocked,

    /// <summary>The receiver was not running.</summary>
    NodeDown,
}
