using System.IO;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.Extensions.Options;

namespace RxRaft.Samples.KeyValue;

/// <summary>Reason why a node could not start.</summary>
/// <param name="Text">A single line with the problem and the invalid value.</param>
/// <param name="ExitCode">2 if the arguments are invalid, else 1.</param>
internal sealed record StartupFailure(string Text, int ExitCode)
{
    /// <summary>Converts an exception from the start of the host.</summary>
    /// <returns>None if the exception is unexpected.</returns>
    public static Option<StartupFailure> FromException(StoreOptions options, Exception exception) => exception switch
    {
        ListenFailedException { EndPoint: var endPoint, Message: var reason } => new StartupFailure(
            $"{options.NodeId} cannot listen for clients on {endPoint}: {ToSingleLine(reason)}", 1),
        SocketException or StorageUnusableException or StorageCorruptionException or StorageFailureException =>
            new StartupFailure($"{options.NodeId} cannot start: {ToSingleLine(exception.Message)}", 1),
        OptionsValidationException e => new StartupFailure(
            ToSingleLine(options.Tls.Bind(FindTlsProblem).IfNone(string.Join("; ", e.Failures))), 2),
        ArgumentException e => new StartupFailure(ToSingleLine(e.Message), 2),
        _ => None,
    };

    public static string ToSingleLine(string text) => string.Join(' ', text.Split(
        ['\r', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));

    /// <summary>Checks the TLS files again, to report problems with the names of the command-line options.</summary>
    private static Option<string> FindTlsProblem(TlsFiles files)
    {
        foreach (var (option, file) in Seq(
            ("--tls-cert", files.Certificate), ("--tls-key", files.Key), ("--tls-ca", files.Authority)))
            if (!File.Exists(file)) return $"{option}: file '{file}' does not exist";
        try
        {
            TlsOptions.LoadPemFiles(files.Certificate, files.Key, files.Authority);
            return None;
        }
        catch (Exception failure) when (failure is CryptographicException or IOException or UnauthorizedAccessException)
        {
            return $"--tls-cert '{files.Certificate}', --tls-key '{files.Key}' and --tls-ca '{files.Authority}': "
                + failure.Message;
        }
    }
}
