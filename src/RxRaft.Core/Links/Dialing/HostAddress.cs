namespace RxRaft.Links;

/// <summary>A version of IP.</summary>
internal enum IpFamily { Any, V4, V6 }

/// <summary>An IP address or a name, with a port. The types of System.Net are mutable, and banned here.</summary>
/// <param name="Host">The name, or the IP address as text.</param>
/// <param name="Port">The TCP port.</param>
/// <param name="Family">That of the IP address. For a name, the family to look up.</param>
/// <param name="IsName">Whether it must be looked up.</param>
internal sealed record HostAddress(string Host, int Port, IpFamily Family, bool IsName)
{
    public override string ToString() =>
        Family == IpFamily.V6 && !IsName ? TextFormat.Invariant($"[{Host}]:{Port}") : TextFormat.Invariant($"{Host}:{Port}");
}
