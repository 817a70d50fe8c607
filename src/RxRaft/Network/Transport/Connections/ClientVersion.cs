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

    /// <summary>The state machines that it uses besides the main one, for operators. A request may name others.</summary>
    public IReadOnlyList<StateMachineSupport> StateMachines { get; init => field = value.ToValueList(); } =
        ValueList<StateMachineSupport>.Empty;

    /// <summary>Whether it reads <see cref="JsonForm.Message"/>. Any other client gets plain JSON.</summary>
    public bool ReadsExactJson { get; init; }

    /// <summary>Describes this process as a client of some state machines.</summary>
    public static ClientVersion Of(IReadOnlyList<StateMachineSupport> stateMachines)
    {
        var main = stateMachines.FirstOrDefault(machine => machine.Name == StateMachineLevel.Main);
        return new(
            Sanitize(ProgramVersion.Application), Sanitize(ProgramVersion.OfApplication), Sanitize(ProgramVersion.OfLibrary),
            main?.MinFeatureLevel ?? 0, main?.MaxFeatureLevel ?? 0)
        {
            StateMachines = [.. stateMachines.Where(machine => machine.Name != StateMachineLevel.Main)],
            ReadsExactJson = true,
        };
    }

    public static ClientVersion FromProto(Proto.ClientVersion proto) => new(
        Sanitize(proto.Application), Sanitize(proto.ApplicationVersion), Sanitize(proto.LibraryVersion),
        Math.Max(0, proto.MinFeatureLevel), Math.Max(0, proto.MaxFeatureLevel))
    {
        StateMachines = MetadataEncoding.FromProto(proto.StateMachines ?? new()),
        ReadsExactJson = proto.ReadsExactJson,
    };

    public Proto.ClientVersion ToProto() => new()
    {
        Application = Application,
        ApplicationVersion = ApplicationVersion,
        LibraryVersion = LibraryVersion,
        MinFeatureLevel = MinFeatureLevel,
        MaxFeatureLevel = MaxFeatureLevel,
        StateMachines = StateMachines is [] ? null : MetadataEncoding.ToProto(StateMachines),
        ReadsExactJson = ReadsExactJson,
    };

    /// <summary>Allows no character that could control a terminal, reverse a line, or look like another column of a table.</summary>
    private static string Sanitize(string text) => text.Length == 0
        ? ProgramVersion.Unknown
        : string.Concat(text.Take(MaxTextLength).Select(letter => letter is > ' ' and <= '~' || char.IsLetter(letter) ? letter : '_'));
}
