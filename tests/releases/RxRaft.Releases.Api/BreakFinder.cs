using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;

namespace RxRaft.Releases.Api;

/// <summary>A change that can break a user of the stable API.</summary>
/// <param name="Name">The package, or the type or member with its namespace. Overloads have the same name.</param>
internal sealed record Break(string Name, string Reason);

/// <summary>Selects the differences between two releases that concern the stable API.</summary>
/// <remarks>The package validation of SDK 11.0.100 treats experimental API like any other, and sees only one package at a time.</remarks>
internal sealed class BreakFinder(PackageSet previous, PackageSet current)
{
    private static readonly SymbolDisplayFormat NameFormat = new(
        typeQualificationStyle: SymbolDisplayTypeQualificationStyle.NameAndContainingTypesAndNamespaces,
        memberOptions: SymbolDisplayMemberOptions.IncludeContainingType);

    /// <param name="differences">The folder with the suppression files that package validation has generated.</param>
    public IEnumerable<Break> FindBreaks(string differences) =>
        [.. FindRemovedPackages(), .. FindNewlyExperimental(), .. Directory.GetFiles(differences).SelectMany(ReadBreaks)];

    private IEnumerable<Break> FindRemovedPackages() =>
        previous.Names.Except(current.Names).Select(name => new Break(name, "the package is gone"));

    private IEnumerable<Break> FindNewlyExperimental() =>
        from old in previous.Symbols
        where !IsExperimental(old.Value)
        where current.Symbols.TryGetValue(old.Key, out var symbol) && IsMarkedExperimental(symbol)
        select new Break(GetName(old.Value), "it has become experimental");

    private IEnumerable<Break> ReadBreaks(string suppressionFile)
    {
        foreach (var difference in XDocument.Load(suppressionFile).Descendants("Suppression"))
        {
            var target = (string?)difference.Element("Target") ?? "";
            var reason = $"package validation reports {difference.Element("DiagnosticId")?.Value} for {target}";

            // The ID of a member may be followed by the position of a parameter, or by a constraint of a type parameter.
            var id = Regex.Replace(target, @"(\$\d+|`+\d+:.+)$", "");
            if (previous.Symbols.TryGetValue(id, out var changed))
            {
                if (!IsExperimental(changed)) yield return new(GetName(changed), reason);
            }
            else if (current.Symbols.TryGetValue(id, out var added))
            {
                if (HadStableImplementers(added.ContainingType)) yield return new(GetName(added), reason);
            }
            else
            {
                yield return new(Path.GetFileNameWithoutExtension(suppressionFile), reason);
            }
        }
    }

    /// <summary>A new abstract member breaks those who implement its type, unless they needed experimental API for that.</summary>
    private bool HadStableImplementers(INamedTypeSymbol? type)
    {
        if (previous.Symbols.GetValueOrDefault(type?.GetDocumentationCommentId() ?? "") is not INamedTypeSymbol old) return true;

        return !IsExperimental(old) && !old.GetMembers().Any(member => member.IsAbstract && IsExperimental(member));
    }

    private static bool IsExperimental(ISymbol symbol) =>
        IsMarkedExperimental(symbol) || (GetOwner(symbol) is { } owner && IsExperimental(owner));

    private static bool IsMarkedExperimental(ISymbol symbol) =>
        symbol.GetAttributes().Any(attribute => attribute.AttributeClass?.Name == nameof(ExperimentalAttribute));

    /// <summary>Returns the property or event of an accessor, or else the type around a symbol.</summary>
    private static ISymbol? GetOwner(ISymbol symbol) => (symbol as IMethodSymbol)?.AssociatedSymbol ?? symbol.ContainingType;

    private static string GetName(ISymbol symbol) => ((symbol as IMethodSymbol)?.AssociatedSymbol ?? symbol).ToDisplayString(NameFormat);
}
