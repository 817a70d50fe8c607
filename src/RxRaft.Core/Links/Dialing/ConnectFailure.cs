namespace RxRaft.Links;

/// <summary>The steps that lead to a connection, in their order.</summary>
internal enum ConnectStep { Lookup, Tcp, Tls, Hello }

/// <summary>The ways in which such a step fails.</summary>
internal enum ConnectError
{
    /// <summary>It got no answer.</summary>
    TimedOut,

    /// <summary>The name has no address.</summary>
    NotFound,

    /// <summary>No process listens at the address.</summary>
    Refused,

    /// <summary>There is no route, or no free socket.</summary>
    Unreachable,

    /// <summary>The connection was accepted and then ended, before the other side was authenticated.</summary>
    Closed,

    /// <summary>One side does not accept the other.</summary>
    Rejected,
}

/// <summary>The failure of one lookup, or of the connection to one IP address.</summary>
/// <param name="Step">The step that has failed.</param>
/// <param name="Target">The IP address; for a lookup, the name with the family of addresses.</param>
/// <param name="Error">How it has failed.</param>
/// <param name="Message">The cause, in English.</param>
internal sealed record ConnectFailure(ConnectStep Step, HostAddress Target, ConnectError Error, string Message)
{
    /// <summary>The number of the reason in raft.proto, if a rejection has one.</summary>
    public Option<int> RejectionReason { get; init; }

    /// <param name="namesTarget">False if the reader already knows the IP address.</param>
    public string Describe(bool namesTarget)
    {
        var step = Step switch
        {
            ConnectStep.Lookup => $"Lookup of the {(Target.Family == IpFamily.V6 ? "IPv6" : "IPv4")} addresses",
            ConnectStep.Tcp => "TCP handshake",
            ConnectStep.Tls => "TLS handshake",
            ConnectStep.Hello => "RxRaft handshake",
        };
        return namesTarget && !Target.IsName ? $"{step} with {Target}: {Message}" : $"{step}: {Message}";
    }
}

/// <summary>An attempt in which no IP address of a host has led to a connection.</summary>
internal sealed record FailedAttempt
{
    public FailedAttempt(HostAddress address, Seq<ConnectFailure> failures)
    {
        ConnectFailure[] sorted = [.. failures];
        System.Array.Sort(sorted, Compare);
        (Address, Failures) = (address, sorted.AsSeq());
    }

    public HostAddress Address { get; }

    /// <summary>At least one; first the one that got furthest. Sorted, so that equal failures give equal messages.</summary>
    public Seq<ConnectFailure> Failures { get; }

    /// <summary>Names each IP address, and the step that has failed there.</summary>
    public string Message => string.Join("; ", Failures.Map(failure => failure.Describe(namesTarget: Address.IsName)));

    private static int Compare(ConnectFailure left, ConnectFailure right) =>
        left.Step != right.Step ? right.Step - left.Step
        : left.Target.Family != right.Target.Family ? left.Target.Family - right.Target.Family
        : string.CompareOrdinal(left.Target.Host, right.Target.Host);
}
