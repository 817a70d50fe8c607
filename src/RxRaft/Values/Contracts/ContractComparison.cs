using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Says how the contract of a program differs from a recorded one, and what to write instead.</summary>
/// <param name="level">The feature level of the recorded contract.</param>
/// <param name="newLevel">The level that the remedies suggest for a change.</param>
internal sealed class ContractComparison(int level, int newLevel)
{
    private const int MaxNamedDifferences = 8;

    private readonly System.Collections.Generic.HashSet<(ContractType, ContractType)> compared = [];

    private string AddedAttribute => TextFormat.Invariant($"[FeatureLevel(Added = {newLevel})]");

    private string RemovedAttribute => TextFormat.Invariant($"[FeatureLevel(Removed = {newLevel})]");

    /// <summary>Returns one sentence for each difference; null if there is none.</summary>
    public string? Describe(ContractType recorded, ContractType own)
    {
        var differences = CompareParts(recorded, own, path: "").Distinct().ToList();
        if (differences is []) return null;

        var rest = differences.Count - MaxNamedDifferences;
        return string.Join(". ", differences.Take(MaxNamedDifferences))
            + (rest > 0 ? TextFormat.Invariant($". Further differences: {rest}") : "");
    }

    /// <param name="owner">The nearest member, command or derived type.</param>
    private IEnumerable<string> CompareParts(ContractType recorded, ContractType own, string path, string owner = "")
    {
        if (!compared.Add((recorded, own))) return [];

        var added = own.GetParts(level).Where(part => recorded.Find(part.Name) is null).ToList();
        var missing = recorded.Parts.Where(part => own.Find(part.Name) is null).ToList();
        if ((added, missing) is ([var renamed], [var original]) && (renamed.IsMember || own.Form == ContractForm.Enum))
        {
            return CompareCommon().Prepend(
                $"{renamed.Source} is new, and {Place(original)} is missing. If that is a rename, add [StoredName(\"{original.Name}\")] "
                + $"to it. Otherwise add {AddedAttribute}, and keep {original.Name} with {RemovedAttribute}");
        }

        return added.Select(DescribeAdded).Concat(missing.Select(DescribeMissing)).Concat(CompareCommon());

        string Place(ContractPart part) => ContractJson.Combine(path, part.Name);

        string DescribeAdded(ContractPart part) => $"{part.Source} is new: add {AddedAttribute} to it";

        string DescribeMissing(ContractPart part) => $"{Place(part)} is missing: keep its declaration with {RemovedAttribute}"
            + (added is [] ? "" : ", or keep its stored name if it was renamed");

        IEnumerable<string> CompareCommon() =>
            from old in recorded.Parts
            let part = own.Find(old.Name)
            where part is not null
            let isNamed = own.Form is ContractForm.Object or ContractForm.Cases or ContractForm.Enum
            from difference in ComparePart(old, part, Place(old), isNamed ? part.Source : owner)
            select difference;
    }

    private IEnumerable<string> ComparePart(ContractPart recorded, ContractPart own, string path, string owner)
    {
        if (!own.ExistsAt(level))
            return [TextFormat.Invariant($"{owner} exists at level {level}: its [FeatureLevel] must include that level")];
        if (recorded.Type?.Kind != own.Type?.Kind)
            return
            [
                $"{owner} has changed: {path} was stored as {recorded.Type?.Kind ?? "a name"}, and now as {own.Type?.Kind ?? "a name"}. "
                    + $"Keep the old declaration with {RemovedAttribute}, and add a new one with {AddedAttribute}",
            ];

        if (recorded.Default != own.GetDefault(level))
            return [$"{owner} was {Describe(recorded.Default)}, and is now {Describe(own.GetDefault(level))}: undo that change"];
        if (HaveChangedPlaces(recorded.TupleNames?.Split(',') ?? [], own.TupleNames?.Split(',') ?? []))
            return [$"{owner} is a tuple, which is stored by position: restore the order {recorded.TupleNames}"];

        return recorded.Type is null ? [] : CompareParts(recorded.Type, own.Type!, path, owner);
    }

    private static bool HaveChangedPlaces(string[] recorded, string[] own) =>
        own.Where((name, position) => name is not "" && name != recorded.ElementAtOrDefault(position)).Any(recorded.Contains);

    private static string Describe(string? omittedValue) => omittedValue is null ? "always written" : $"left out if it is {omittedValue}";
}
