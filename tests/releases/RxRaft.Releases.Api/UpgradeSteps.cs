namespace RxRaft.Releases.Api;

/// <summary>The sections of the changelog that tell users what they must change.</summary>
internal static class UpgradeSteps
{
    public const string Heading = "### Upgrade steps";

    /// <summary>Returns the steps of all versions after a release. Older steps explain no new break.</summary>
    public static string ReadSince(string version, string changelog)
    {
        var newerLines = File.ReadLines(changelog).TakeWhile(line => !line.StartsWith($"## [{version}]", StringComparison.Ordinal));
        List<string> steps = [];
        var isInSteps = false;
        foreach (var line in newerLines)
        {
            var beginsSection = line.StartsWith("## ", StringComparison.Ordinal) || line.StartsWith("### ", StringComparison.Ordinal);
            if (beginsSection) isInSteps = line == Heading;
            if (isInSteps) steps.Add(line);
        }

        return string.Join('\n', steps);
    }
}
