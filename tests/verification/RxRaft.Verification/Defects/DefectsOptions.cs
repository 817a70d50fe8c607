namespace RxRaft.Verification;

/// <summary>The options of the subcommand <c>defects</c>.</summary>
/// <param name="Defects">The defects to plant.</param>
/// <param name="Detectors">The detectors to run.</param>
/// <param name="RunAllDetectors">Whether to run all detectors, also after one has detected the defect.</param>
/// <param name="ListOnly">Whether to print only the titles of the defects.</param>
/// <param name="ResultPath">The file of the results.</param>
/// <param name="MarkdownPath">The file of the table.</param>
/// <param name="Jobs">The number of defects that are planted at the same time.</param>
internal sealed record DefectsOptions(
    Seq<Defect> Defects, Seq<Detector> Detectors, bool RunAllDetectors, bool ListOnly,
    Option<string> ResultPath, Option<string> MarkdownPath, int Jobs);
