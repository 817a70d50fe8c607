using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Hosting;

/// <summary>The run of a program that only marks its data directory for a new cluster, and the command line for that run.</summary>
/// <remarks>
/// The process ends without serving. So the switch cannot stay in the command of a supervisor, where it would turn lost disks into an
/// empty cluster. It is no option, so that it works with any configuration, also one in code.
/// </remarks>
internal static class ClusterCreation
{
    public const string Switch = "--create-raft-cluster";

    private const string Hidden = "...";

    /// <summary>The keys of arguments that say which node is meant, and hold no secrets. A key may have any section before them.</summary>
    private static readonly string[] PublicKeys =
    [
        "environment", "contentRoot", "urls", nameof(RaftOptions.Cluster), nameof(RaftOptions.Id), nameof(RaftOptions.IdFromHostName),
        nameof(RaftOptions.Listen), nameof(RaftOptions.OperatorListen), nameof(RaftOptions.DataDirectory),
        nameof(RaftOptions.DataGeneration), nameof(RaftOptions.AllowPlaintext), nameof(TlsOptions.CertificatePath),
        nameof(TlsOptions.PrivateKeyPath), nameof(TlsOptions.CertificateAuthorityPath),
    ];

    /// <exception cref="ArgumentException">The switch is not the last argument, or has a value.</exception>
    /// <remarks>.NET's configuration takes the next argument for the value of a switch. That one may have named the directory.</remarks>
    public static bool IsRequested(IReadOnlyList<string> arguments)
    {
        var uses = arguments.Count(argument => argument.StartsWith(Switch, StringComparison.OrdinalIgnoreCase));
        if (uses == 0) return false;
        if (uses == 1 && arguments[^1] == Switch) return true;

        throw new ArgumentException($"Raft: write {Switch} as the last argument, without a value");
    }

    /// <summary>Marks the directory, prints the outcome, and returns the exit code.</summary>
    public static int Run(RaftOptions options, ResolvedRaftOptions resolved)
    {
        try
        {
            Console.Out.WriteLine(Mark(options, resolved));
            return 0;
        }
        catch (Exception failure) when (failure is RaftException or ArgumentException or IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"No cluster was created. {failure.Message}");
            return 1;
        }
    }

    /// <returns>What the operator does next.</returns>
    /// <exception cref="ArgumentException">This node cannot create a cluster.</exception>
    /// <exception cref="StorageUnusableException">The directory is in use, or already belongs to a cluster.</exception>
    public static string Mark(RaftOptions options, ResolvedRaftOptions resolved)
    {
        var self = resolved.NodeId;
        if (options.DataDirectory is not { } volume)
            throw new ArgumentException($"{self} has no {nameof(options.DataDirectory)}: use the settings with which the node will run");
        if (resolved.InitialConfiguration.Case is not ClusterConfiguration listed)
            throw new ArgumentException($"{self} has the option {nameof(options.Join)}, so it only joins an existing cluster: remove it");
        if (listed.MemberSet.Fold(self, Quorum.Min) is var creator && creator != self)
            throw new ArgumentException($"The node with the lowest id creates the cluster: use {Switch} at {creator}, not at {self}");

        var directory = Path.GetFullPath(DataGenerations.ResolveDirectory(volume, options.DataGeneration));
        using var storage = FileStorage.Open(directory, resolved.Cluster, self, options.Storage);
        if (!CreationMark.TryWrite(storage))
            throw new StorageUnusableException(directory, $"it already belongs to a cluster: start the node without {Switch}");

        return $"Marked {directory} for the new, empty cluster '{resolved.Cluster}'. Now start all nodes, without {Switch}.";
    }

    /// <summary>Returns the command line of this process, with the switch.</summary>
    public static string FormatCommand() => FormatCommand(Environment.ProcessPath ?? "dotnet", Environment.GetCommandLineArgs());

    /// <summary>Returns a command line with the switch. It is for a log, so values that may be secrets are left out.</summary>
    /// <param name="process">The executable.</param>
    /// <param name="arguments">The first one is the program, which differs from the executable if <c>dotnet</c> runs it.</param>
    public static string FormatCommand(string process, IReadOnlyList<string> arguments)
    {
        string[] program = Path.GetFileNameWithoutExtension(process) == "dotnet" ? [process, arguments[0]] : [process];
        var shown = HideUnknownValues(arguments.Skip(1));
        return string.Join(' ', program.Concat(shown).Append(Switch).Select(Quote));
    }

    private static IEnumerable<string> HideUnknownValues(IEnumerable<string> arguments)
    {
        string? openKey = null;     // of the form "--key value"
        foreach (var argument in arguments)
        {
            var key = openKey;
            openKey = null;
            if (key is not null) yield return IsPublic(key) ? argument : Hidden;
            else if (argument.Split('=', count: 2) is [var name, _]) yield return IsPublic(name) ? argument : $"{name}={Hidden}";
            else if (argument.StartsWith("--", StringComparison.Ordinal)) yield return openKey = argument;
            else yield return Hidden;
        }
    }

    private static bool IsPublic(string key) => key.TrimStart('-', '/').Split(':') switch
    {
        [.., var parent, _] when parent.Equals(nameof(RaftOptions.Peers), StringComparison.OrdinalIgnoreCase) => true,
        var path => PublicKeys.Contains(path[^1], StringComparer.OrdinalIgnoreCase),
    };

    private static string Quote(string word)
    {
        var plain = OperatingSystem.IsWindows() ? @"-_.:/=\" : "-_.:/=";
        if (word.Length > 0 && word.All(letter => char.IsAsciiLetterOrDigit(letter) || plain.Contains(letter))) return word;

        return OperatingSystem.IsWindows() ? $"\"{word}\"" : $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }
}
