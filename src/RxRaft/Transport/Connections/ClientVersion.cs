using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Transport;

/// <summary>What a remote client says about its program in its Hello. The texts are short, and safe to print.</summary>
/// <param name="Application">The name of the program.</param>
/// <param name="ApplicationVersion">Its version.</param>
/// <param name="LibraryVersion">The version of RxRaft.</param>
/// <param name="MinFeatureLevel">That of its state machine; 0 if the client did not say.</param>
/// <param name="MaxFeatureLevel">Likewise.</param>
internal sealed record ClientVersion(
    string Application, string ApplicationVersion, string LibraryVersion, int MinFeatureLevel, int MaxFeatureLevel)
{
    private const int MaxTextLength = 64;

    /// <summary>A client that says nothing about itself. It is served at every feature level.</summary>
    public static readonly ClientVersion Unknown = FromProto(new());

    /// <summary>The parts that it uses besides the main state machine, for operators. A request may name others.</summary>
    public IReadOnlyList<PartSupport> Parts { get; init => field = value.ToValueList(); } = ValueList<PartSupport>.Empty;

    /// <summary>Describes this process as a client of a state machine.</summary>
    public static ClientVersion Of<TState, TCommand, TResult>(IStateMachine<TState, TCommand, TResult> stateMachine) => new(
        Sanitize(ProgramVersion.Application), Sanitize(ProgramVersion.OfApplication), Sanitize(ProgramVersion.OfLibrary),
        stateMachine.MinFeatureLevel, stateMachine is NoStateMachine ? 0 : stateMachine.MaxFeatureLevel);

    public static ClientVersion FromProto(Proto.ClientVersion proto) => new(
        Sanitize(proto.Application), Sanitize(proto.ApplicationVersion), Sanitize(proto.LibraryVersion),
        Math.Max(0, proto.MinFeatureLevel), Math.Max(0, proto.MaxFeatureLevel))
    {
        Parts = MetadataEncoding.FromProto(proto.Parts ?? new()),
    };

    public Proto.ClientVersion ToProto() => new()
    {
        Application = Application,
        ApplicationVersion = ApplicationVersion,
        LibraryVersion = LibraryVersion,
        MinFeatureLevel = MinFeatureLevel,
        MaxFeatureLevel = MaxFeatureLevel,
        Parts = Parts is [] ? null : MetadataEncoding.ToProto(Parts),
    };

    /// <summary>Allows no character that could control a terminal, reverse a line, or look like another column of a table.</summary>
    private static string Sanitize(string text) => text.Length == 0
        ? ProgramVersion.Unknown
        : string.Concat(text.Take(MaxTextLength).Select(letter => letter is > ' ' and <= '~' || char.IsLetter(letter) ? letter : '_'));
}
