using System.Collections.Generic;

namespace RxRaft.Hosting;

/// <summary>The options of <c>AddRaftClient</c>. Those that <see cref="RaftOptions"/> also has are written in the same way.</summary>
public sealed class RaftClientOptions
{
    /// <inheritdoc cref="RemoteClientOptions.Cluster"/>
    public string Cluster { get; set; } = "";

    /// <inheritdoc cref="RemoteClientOptions.Addresses"/>
    public IList<string> Addresses { get; } = [];

    /// <summary>The client's certificate, as <c>rxraft certs --client</c> creates it, and the authorities. Default: no TLS.</summary>
    public RaftTlsOptions? Tls { get; set; }

    /// <inheritdoc cref="RemoteClientOptions.AllowPlaintext"/>
    public bool AllowPlaintext { get; set; }

    /// <summary>The time for a command or a read, with all its retries. At most one day; 0 for no limit. Default: 10 s.</summary>
    public TimeSpan RequestTimeout { get; set; } = RequestTimeouts.Default;

    /// <inheritdoc cref="RemoteClientOptions.SilenceTimeout"/>
    public TimeSpan SilenceTimeout { get; set; } = RemoteClientOptions.DefaultSilenceTimeout;

    /// <inheritdoc cref="RaftOptions.BindingProblems"/>
    internal Seq<string> BindingProblems { get; set; } = [];

    /// <summary>Converts the options, or returns problems, each a sentence that says what to do.</summary>
    internal Validation<string, RemoteClientOptions> Resolve()
    {
        if (!BindingProblems.IsEmpty) return Fail<string, RemoteClientOptions>(BindingProblems);

        return ResolvedRaftOptions.LoadTls(Tls).Bind(tls =>
        {
            var client = new RemoteClientOptions
            {
                Cluster = Cluster,
                Addresses = [.. Addresses],
                Tls = tls.Case as TlsOptions,
                AllowPlaintext = AllowPlaintext,
                RequestTimeout = RequestTimeout == TimeSpan.Zero ? null : RequestTimeout,
                SilenceTimeout = SilenceTimeout,
            };
            var problems = toSeq(client.FindProblems()).Strict();
            return problems.IsEmpty ? Success<string, RemoteClientOptions>(client) : Fail<string, RemoteClientOptions>(problems);
        });
    }
}
