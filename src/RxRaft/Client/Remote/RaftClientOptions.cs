using System.Collections.Generic;
using System.Threading;

namespace RxRaft;

/// <summary>Where a <see cref="RaftClient"/> finds its cluster, and how long it waits.</summary>
/// <remarks>For <c>AddRaftClient</c> and <c>RaftClient.Connect</c>. A client reads them once, when it is created.</remarks>
public sealed record RaftClientOptions
{
    internal const string NoAddresses = $"{nameof(Addresses)} is empty: give host:port of at least one node";

    /// <summary>The name of the cluster. Required, unless the client gets a local voter.</summary>
    public string Cluster { get; set; } = "";

    /// <summary>
    /// Addresses of nodes, as host:port. Use the addresses that the nodes use among themselves, or relays to them. One running node is
    /// enough, because the client learns the others from it. Names are resolved again for new connections, and all their addresses are
    /// tried. The client stays with the cluster that most addresses lead to at its start, and waits up to 1 s for such a majority. Without
    /// addresses, <c>Cluster</c> and <c>Tls</c> in the environment Development, <c>AddRaftClient</c> starts a local voter.
    /// </summary>
    public IList<string> Addresses { get; set; } = [];

    /// <summary>
    /// The client's certificate and the cluster's authorities, if the nodes use TLS. The certificate has the URI
    /// <c>rxraft://cluster/client/name</c> or the DNS name <c>client-name.cluster.rxraft</c>. <c>rxraft certs --clients</c>
    /// creates one. New connections use changed files after about 2 s, unless a handshake would fail with them.
    /// </summary>
    public TlsOptions? Tls { get; set; }

    /// <summary>Whether addresses other than loopback are used without TLS. Default: no.</summary>
    public bool AllowPlaintext { get; set; }

    /// <summary>
    /// The time for a command or a read, with all its retries. Above 0 and at most one day, or <see cref="Timeout.InfiniteTimeSpan"/>
    /// (<c>-00:00:00.001</c>) for no limit. Default: 10 s.
    /// </summary>
    public TimeSpan RequestTimeout { get; set; } = RequestTimeouts.Default;

    /// <summary>
    /// A connection on which nothing arrives for this time after a request or a ping is replaced. An idle client pings the leader after
    /// at most twice this time. A change feed moves to another node when <c>CaughtUp</c> is late by this time. 100 ms to 1 min.
    /// Default: 2 s.
    /// </summary>
    public TimeSpan SilenceTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>For a host's log. Called on another thread when a connection opens, ends or fails for a new reason.</summary>
    internal Action<ConnectionStatus>? OnConnectionChanged { get; init; }

    /// <summary>
    /// Called on another thread when changed certificate files cannot be used (once), and when the certificate or one of its authorities
    /// expires soon or is not valid (daily). A host logs the text, which says what to do.
    /// </summary>
    internal Action<string>? OnCertificateProblem { get; init; }

    /// <summary>Gets the name of a stream, and the exception of its observer. A host logs them.</summary>
    internal Action<string, Exception> OnObserverFailed { get; init; } = ObserverGuard.WriteToStandardError;

    /// <summary>Whether a host starts a voter for this client in its own process, whatever the other options say.</summary>
    internal bool UsesLocalVoter { get; set; }

    /// <summary>The sockets, threads and clock to use.</summary>
    internal INetwork Network { get; init; } = SocketNetwork.Default;

    /// <exception cref="ArgumentException">The name is invalid.</exception>
    internal ClusterName ClusterName => new(Cluster);

    /// <summary>Unknown names and ambiguous values in the configuration section.</summary>
    internal Seq<string> BindingProblems { get; set; } = [];

    /// <summary>Returns a copy with loaded certificates, or a sentence for each option that is wrong.</summary>
    internal Validation<string, RaftClientOptions> Resolve()
    {
        if (!BindingProblems.IsEmpty) return Fail<string, RaftClientOptions>(BindingProblems);

        var loaded = Tls is null ? Success<string, RaftClientOptions>(Copy()) : Tls.Load().Map(tls => Copy() with { Tls = tls });
        return loaded.Bind(options => toSeq(options.FindProblems()).Strict() is { IsEmpty: false } problems
            ? Fail<string, RaftClientOptions>(problems)
            : loaded);
    }

    internal RaftClientOptions Copy() => this with { Addresses = [.. Addresses ?? []] };

    /// <summary>Replaces all options that describe the cluster, for one that runs in this process.</summary>
    internal RaftClientOptions Redirect(string cluster, params IEnumerable<string> addresses)
    {
        Cluster = cluster;
        Addresses = [.. addresses];
        Tls = null;
        UsesLocalVoter = false;
        return this;
    }

    /// <summary>Returns a sentence for each option that is wrong.</summary>
    internal IEnumerable<string> FindProblems()
    {
        if (FindClusterProblem() is { } clusterProblem) yield return clusterProblem;
        if (Addresses is not { Count: > 0 }) yield return NoAddresses;
        foreach (var address in Addresses ?? [])
            if (FindProblem(address) is { } problem) yield return $"The address '{address}' is invalid: {problem}";
        if (RequestTimeouts.FindProblem(RequestTimeout).Case is string timeoutProblem) yield return timeoutProblem;
        if (SilenceTimeout.TotalSeconds is < 0.1 or > 60)
            yield return $"{nameof(SilenceTimeout)} is {SilenceTimeout}: it must be 100 ms to 1 min";
        foreach (var problem in Tls is null ? [] : FindTlsProblems(Tls)) yield return problem;
    }

    internal Seq<string> FindTlsProblems(TlsOptions tls) =>
        tls is not { Certificate.HasPrivateKey: true, CertificateAuthorities.Count: > 0 }
            ? Seq1($"{nameof(Tls)} needs a certificate with its private key, and at least one authority")
        : FindClusterProblem() is null && NodeCertificate.FindClientProblem(tls.Certificate, ClusterName) is { } problem
            ? Seq1(problem)
        : CertificateUsage.FindProblem(tls, CertificateUsage.Client).ToSeq();

    internal TlsSetup TlsSetup => new(Tls, ClusterName, "client") { FindProblems = FindTlsProblems };

    /// <summary>Says why the client must not use an address; null if it may.</summary>
    internal string? FindProblem(string? address) =>
        PeerAddress.FindProblem(address ?? "", allowsAnyHost: Tls is not null || AllowPlaintext);

    private string? FindClusterProblem() =>
        ClusterName.FindProblem(Cluster ?? "").Case is string problem ? $"{nameof(Cluster)} is '{Cluster}': {problem}" : null;
}
