namespace RxRaft.Links;

/// <summary>What happens to <see cref="Dialing"/>.</summary>
internal closed record DialInput
{
    public sealed record Tick : DialInput;

    /// <summary>The owner needs one connection.</summary>
    public sealed record Start : DialInput;

    /// <summary>The owner needs one, because the previous one has ended after this time.</summary>
    /// <remarks>If the host has closed it, a <see cref="SilentRefusal"/> is reported too.</remarks>
    public sealed record Redial(TimeSpan Lifetime, bool WasClosedByHost = false) : DialInput;

    /// <summary>The owner no longer needs one.</summary>
    public sealed record Stop : DialInput;

    /// <summary>The other process is known to be running.</summary>
    public sealed record RetryNow : DialInput;

    /// <inheritdoc cref="RedialPace.IsSpare"/>
    public sealed record SetSpare(bool IsSpare) : DialInput;

    /// <summary>The host has these addresses, at least one.</summary>
    public sealed record SetAddresses(Seq<HostAddress> Addresses) : DialInput;

    /// <summary>The latest connection has led to the wrong process, so all other addresses come first.</summary>
    public sealed record SkipAddress : DialInput;

    public sealed record Answered(LookupAnswer Answer) : DialInput;

    /// <summary>The TCP handshake has succeeded.</summary>
    public sealed record Accepted(SocketId Socket) : DialInput;

    public sealed record StepBegan(SocketId Socket, ConnectStep Step) : DialInput;

    /// <summary>All steps have succeeded.</summary>
    public sealed record Succeeded(SocketId Socket) : DialInput;

    public sealed record Failed(SocketId Socket, ConnectFailure Failure) : DialInput;
}

/// <summary>What <see cref="Dialing"/> wants done.</summary>
internal closed record DialEffect
{
    public sealed record Resolve(HostAddress Name) : DialEffect;

    public sealed record Connect(SocketId Socket) : DialEffect;

    /// <summary>Begins the handshake. It is tentative if another connection to the host may exist, or win instead.</summary>
    public sealed record ShakeHands(SocketId Socket, bool IsTentative) : DialEffect;

    public sealed record Close(SocketId Socket) : DialEffect;

    /// <summary>Gives the connection to the owner. The dialing has stopped.</summary>
    public sealed record Deliver(SocketId Socket) : DialEffect;

    /// <summary>An attempt has failed. It is new unless one has failed in the same way since the dialing last stopped.</summary>
    public sealed record ReportFailure(FailedAttempt Attempt, bool IsNew) : DialEffect;

    /// <summary>The address at which the host has listened refuses connections.</summary>
    public sealed record ReportRefusal : DialEffect;
}
