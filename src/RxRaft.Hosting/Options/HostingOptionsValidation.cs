using System.IO;
using System.Net;

namespace RxRaft.Hosting;

/// <summary>Validates the options that neither the node nor its transport validates.</summary>
internal static class HostingOptionsValidation
{
    /// <summary>Returns all problems, each with the invalid value.</summary>
    public static Seq<string> FindProblems(RaftOptions options) =>
        Seq<(bool IsInvalid, string Problem)>(
            (options.Health.MaxUnappliedEntries < 0, TextFormat.Invariant(
                $"{nameof(options.Health)}:{nameof(options.Health.MaxUnappliedEntries)} is {options.Health.MaxUnappliedEntries}: ")
                + "it must be at least 0"),
            (options is { OperatorListen: not null, HasOperatorServer: false },
                $"{nameof(options.OperatorListen)} is set, but there is no such server: call AddOperatorServer after AddRaft"),
            (options.OperatorListen is { } address && PeerAddress.Parse(address) is not IPEndPoint,
                $"{nameof(options.OperatorListen)} is '{options.OperatorListen}': write an IP address and a port, such as [::]:8000"),
            (options.DataDirectory is { Length: 0 },
                $"{nameof(options.DataDirectory)} is '': name a directory"),
            (options.DataGeneration <= 0,
                TextFormat.Invariant($"{nameof(options.DataGeneration)} is {options.DataGeneration}: it must be above 0")))
        .Filter(check => check.IsInvalid).Map(check => check.Problem)
        .ConcatStrict(Seq((nameof(options.LeadershipTransferTimeout), options.LeadershipTransferTimeout),
            ($"{nameof(options.Health)}:{nameof(options.Health.ReadTimeout)}", options.Health.ReadTimeout),
            ($"{nameof(options.Health)}:{nameof(options.Health.MaxWriteTime)}", options.Health.MaxWriteTime))
            .Choose(FindDurationProblem))
        .ConcatStrict(RequestTimeouts.FindProblem(options.RequestTimeout))
        .ConcatStrict(options.BindingProblems)
        .ConcatStrict(FindDirectoryProblem(nameof(options.DataDirectory), options.DataDirectory))
        .ConcatStrict(options.Storage.Problems.Map(problem => $"{nameof(options.Storage)}:{problem}"))
        .ConcatStrict(Optional(options.Journal).ToSeq().Bind(journal => FindJournalProblems(options, journal)));

    /// <summary>Returns a sentence for each option that must not be null, but is. The other checks would fail at it.</summary>
    public static Seq<string> FindNulls(RaftOptions options) =>
        Seq<(string Name, bool IsNull)>(
            (nameof(options.Listen), options.Listen is null),
            (nameof(options.Peers), options.Peers is null),
            (nameof(options.Clients), options.Clients is null),
            (nameof(options.Storage), options.Storage is null),
            (nameof(options.Transport), options.Transport is null),
            (nameof(options.Health), options.Health is null),
            ($"{nameof(options.Journal)}:{nameof(options.Journal.Directory)}", options.Journal is { Directory: null }))
        .Filter(option => option.IsNull).Map(option => $"{option.Name} is null: give it a value, or leave it out").Strict();

    private static Seq<string> FindJournalProblems(RaftOptions options, RaftJournalOptions journal) =>
        FindJournalDirectoryProblem(options, journal.Directory).ToSeq().ConcatStrict(journal.Problems)
            .ConcatStrict(FindDirectoryProblem(nameof(journal.Directory), journal.Directory))
            .Map(problem => $"{nameof(options.Journal)}:{problem}");

    /// <remarks>Not in the binder, because a path that is set in code often comes from the environment too.</remarks>
    private static Option<string> FindDirectoryProblem(string name, string? path)
    {
        if (path is null || TypedPath.FindProblem(path) is not { } problem) return None;

        var sentence = $"{name} is {TypedText.Quote(path)}, {problem}";
        if (!Directory.Exists(path)) return sentence;

        var literal = TypedText.Quote(Path.GetFullPath(path));
        return $"{sentence}. An earlier start may have put its files into {literal}: first move them to the directory that you mean";
    }

    private static Option<string> FindJournalDirectoryProblem(RaftOptions options, string directory) =>
        directory.Length == 0 ? "Directory is '': the journal needs its own directory"
        : options.DataDirectory is { Length: > 0 } dataDirectory && IsSameDirectory(dataDirectory, directory)
            ? $"Directory is '{directory}', the same as {nameof(options.DataDirectory)}: the journal needs its own directory"
        : None;

    private static bool IsSameDirectory(string first, string second) =>
        Path.TrimEndingDirectorySeparator(Path.GetFullPath(first))
        == Path.TrimEndingDirectorySeparator(Path.GetFullPath(second));

    private static Option<string> FindDurationProblem((string Name, TimeSpan Value) duration) =>
        duration.Value > TimeSpan.Zero && duration.Value <= TimeSpan.FromDays(1)
            ? None
            : $"{duration.Name} is {duration.Value}: it must be above 0 and at most one day";
}
