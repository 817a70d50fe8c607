using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace RxRaft.Samples;

/// <summary>The reason why a node cannot start.</summary>
/// <param name="Text">One line that names the problem and the invalid value.</param>
/// <param name="ExitCode">2 if other arguments can solve the problem, else 1.</param>
internal sealed record StartFailure(string Text, int ExitCode)
{
    /// <summary>Starts a node, and converts expected exceptions.</summary>
    public static Either<StartFailure, LocalNode> TryStart(NodeOptions options)
    {
        try
        {
            return LocalNode.Start(options);
        }
        catch (Exception exception) when (Create(options, exception).Case is StartFailure failure)
        {
            return failure;
        }
    }

    /// <summary>Loads the certificates for TLS.</summary>
    /// <exception cref="ArgumentException">A file is missing or has no valid content.</exception>
    public static TlsOptions LoadTlsOptions(TlsFiles files)
    {
        foreach (var (option, file) in Seq(
            ("--tls-cert", files.Certificate), ("--tls-key", files.Key), ("--tls-ca", files.Authority)))
            if (!File.Exists(file)) throw new ArgumentException($"{option}: there is no file '{file}'");
        try
        {
            var options = TlsOptions.LoadPemFiles(files.Certificate, files.Key, files.Authority);
            return options.CertificateAuthorities.Count > 0
                ? new() { CertificatePath = files.Certificate, PrivateKeyPath = files.Key, CertificateAuthorityPath = files.Authority }
                : throw new ArgumentException($"--tls-ca: '{files.Authority}' contains no certificate");
        }
        catch (Exception exception) when (exception is CryptographicException or IOException or UnauthorizedAccessException
            || exception is ArgumentException { ParamName: not null })
        {
            throw new ArgumentException($"{DescribeFiles(files)}: {NodeEvents.GetMessage(exception)}");
        }
    }

    private static string DescribeFiles(TlsFiles files) =>
        $"--tls-cert '{files.Certificate}', --tls-key '{files.Key}' and --tls-ca '{files.Authority}'";

    private static Option<StartFailure> Create(NodeOptions options, Exception exception) => exception switch
    {
        SocketException e => new StartFailure(
            $"{options.Self} cannot listen on {options.Listen}: {Describe(e, options.Listen)}", 1),
        IOException and not FileNotFoundException when options.Journal.IsSome =>
            new StartFailure($"{options.Self} cannot start: {NodeEvents.GetMessage(exception)}", 1),
        StorageCorruptionException => new StartFailure(
            $"{options.Self} cannot start: {NodeEvents.GetMessage(exception)}. To repair it, remove the node from "
            + $"the cluster, delete {options.Data}, start it with --join, and add it to the cluster again", 1),
        StorageUnusableException or StorageFailureException =>
            new StartFailure($"{options.Self} cannot start: {NodeEvents.GetMessage(exception)}", 1),
        ArgumentException e when options.Tls.Case is TlsFiles files && e.Message is not ['-', '-', ..] =>
            new StartFailure($"{DescribeFiles(files)}: {NodeEvents.GetMessage(e)}", 2),
        ArgumentException e => new StartFailure(NodeEvents.GetMessage(e), 2),
        _ => None,
    };

    private static string Describe(SocketException exception, IPEndPoint address) => exception.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => $"port {address.Port} is in use",
        SocketError.AddressNotAvailable => $"{address.Address} is not an address of this host",
        SocketError.AccessDenied => $"the current user has no permission for port {address.Port}",
        _ => NodeEvents.GetMessage(exception),
    };
}
