using RxRaft.Releases.Api;

if (args is not [var previousPackages, var currentPackages, var differences, var changelog])
{
    Console.Error.WriteLine("Usage: RxRaft.Releases.Api PREVIOUS-PACKAGES PACKAGES DIFFERENCES CHANGELOG");
    return 2;
}

var previous = new PackageSet(previousPackages);
var current = new PackageSet(currentPackages);
var breaks = new BreakFinder(previous, current).FindBreaks(differences).ToList();
var steps = UpgradeSteps.ReadSince(previous.Version, changelog);
var unnamed = breaks.Where(change => !steps.Contains($"`{change.Name}`", StringComparison.Ordinal)).ToList();

foreach (var change in unnamed)
    Console.Error.WriteLine($"api: `{change.Name}` breaks the stable API of {previous.Version}: {change.Reason}");

if (unnamed.Count > 0)
{
    Console.Error.WriteLine($"api: undo each break, or accept it: write its name as above under '{UpgradeSteps.Heading}' in {changelog}.");
    return 1;
}

Console.WriteLine($"api: compatible with {previous.Version}, apart from {breaks.Count} breaks that have upgrade steps");
return 0;
