using System.CommandLine;
using System.Net.Http;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RxRaft.Transport;
using static RxRaft.Tool.TypedArguments;

namespace RxRaft.Tool;

/// <summary>The options of the commands that call the endpoints of a running node.</summary>
internal static class ConnectionOptions
{
    private const string Url = "--url", TokenFile = "--token-file", Authority = "--ca", Plaintext = "--allow-plaintext";
    private const string MaxWait = "--timeout", Certificate = "--cert", Key = "--key";
    private const string SampleUrls = "127.0.0.1:5001,127.0.0.1:5002,127.0.0.1:5003";

    public static Command WithConnectionOptions(this Command command)
    {
        command.Add(new Option<string[]>(Url)
        {
            Description = "HTTP addresses of nodes, separated by commas; all are asked. "
                + "Default: RXRAFT_URL, or ports 5001 to 5003 of this machine.",
        });
        command.Add(new Option<string>(TokenFile) { HelpName = "file", Description = "The bearer token file. Default: RXRAFT_TOKEN." });
        command.Add(new Option<string>(Authority) { HelpName = "file", Description = "The authorities to trust. Default: RXRAFT_CA." });
        command.Add(new Option<string>(Certificate) { HelpName = "file", Description = "Your certificate. Default: RXRAFT_CERT." });
        command.Add(new Option<string>(Key) { HelpName = "file", Description = "The key of that certificate. Default: RXRAFT_KEY." });
        command.Add(new Option<bool>(Plaintext) { Description = "Send the token to another machine without HTTPS." });
        command.Add(new Option<ulong?>(MaxWait)
        {
            HelpName = "seconds",
            Description = "The longest wait for a change, or for more bytes of a backup. Default: 600.",
            CustomParser = CommandExtensions.ParseNumber,
        });
        return command;
    }

    /// <summary>Returns the directory to read instead of a running node; null if there is none.</summary>
    public static string? GetDirectory(this ParseResult input, Option<string> data) =>
        input.GetValue(data) is not { } directory ? null
        : input.GetResult(Url) is null ? directory
        : throw new ToolException(ExitCode.Usage, $"{data.Name} is for a stopped node and {Url} for a running one: give only one");

    public static ClusterClient Connect(this ParseResult input)
    {
        var given = input.GetValue<string[]>(Url) is [_, ..] values ? values : [GetVariable("RXRAFT_URL") ?? SampleUrls];
        var authority = input.GetValue<string>(Authority) ?? GetVariable("RXRAFT_CA");
        var certificate = OperatorCertificate.Load(
            input.GetValue<string>(Certificate) ?? GetVariable("RXRAFT_CERT"), input.GetValue<string>(Key) ?? GetVariable("RXRAFT_KEY"),
            authority);
        var scheme = certificate is null ? "http" : "https";
        var urls = CommandExtensions.SplitValues(given).DefaultIfEmpty("").Select(text => ParseUrl(text, scheme)).ToArray();
        var token = (input.GetValue<string>(TokenFile) is { } file ? File.ReadAllText(file) : GetVariable("RXRAFT_TOKEN"))?.Trim();
        if (token is not null && (token == "" || token.AsSpan().ContainsAnyExceptInRange('!', '~')))
            throw new ToolException(ExitCode.Usage, $"The token must be one word of ASCII characters: check {TokenFile} or RXRAFT_TOKEN");
        if (token is not null && !input.GetValue<bool>(Plaintext) && urls.FirstOrDefault(IsUnprotected) is { } unprotected)
            throw new ToolException(ExitCode.Usage, $"The token would travel unencrypted to {unprotected.Host}: use https, or {Plaintext}");

        var seconds = input.GetValue<ulong?>(MaxWait) ?? 600;
        if (seconds is 0 or > 86_400) throw new ToolException(ExitCode.Usage, $"{MaxWait} is {seconds}: it must be 1 to 86400 seconds");

        // A redirect usually leads to a login page, and a proxy would see the token of a local request.
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = !urls.Any(url => url.IsLoopback) };
        if (authority is not null) handler.SslOptions.CertificateChainPolicy = LoadAuthorities(authority);
        if (certificate is not null) handler.UseProxy = false;      // through a proxy, the handler would not show it
        handler.UseDialer(SocketNetwork.Default, certificate);

        var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        if (token is not null) http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return new(http, urls, TimeSpan.FromSeconds((long)seconds));
    }

    private static bool IsUnprotected(Uri url) => url is { Scheme: "http", IsLoopback: false };

    /// <summary>Returns the address of the status. Without a path, that is /raft.</summary>
    private static Uri ParseUrl(string text, string scheme) =>
        Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : $"{scheme}://{text}", UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", Query: "", Fragment: "", UserInfo: "" }
            ? new UriBuilder(url) { Path = url.AbsolutePath == "/" ? "/raft" : url.AbsolutePath.TrimEnd('/') }.Uri
            : throw new ToolException(ExitCode.Usage, $"'{text}' is not the address of a service: write it like https://db-1:8443");

    private static X509ChainPolicy LoadAuthorities(string file)
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        try
        {
            policy.CustomTrustStore.ImportFromPemFile(file);
        }
        catch (CryptographicException)
        {
            policy.CustomTrustStore.Clear();
        }

        return policy.CustomTrustStore.Count > 0
            ? policy
            : throw new ToolException(ExitCode.Usage, $"{file} contains no valid certificate: {Authority} needs a PEM file");
    }
}
