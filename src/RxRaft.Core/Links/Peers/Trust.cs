namespace RxRaft.Links;

/// <summary>What has become of the certificates of a connection since its handshake. TLS itself never checks them again.</summary>
internal closed record Trust
{
    public sealed record Current : Trust;

    /// <summary>This side has newer certificates, which still trust the other side.</summary>
    public sealed record Outdated : Trust;

    /// <summary>The certificate of the other side is no longer accepted.</summary>
    public sealed record Lost(string Problem) : Trust;
}
