using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>A part, which is a further state machine in the same log, with its active feature level.</summary>
/// <param name="Name">1 to 24 lowercase ASCII letters, digits and hyphens.</param>
/// <param name="FeatureLevel">From 1.</param>
[Experimental("RXRAFT001")]
public sealed record PartLevel(string Name, int FeatureLevel)
{
    /// <summary>Stands for the application's own state machine, where the name of a part is expected.</summary>
    internal const string Main = "";

    /// <summary>Messages name the parts of their sender, so the list must stay short.</summary>
    internal const int MaxCount = 16, MaxNameLength = 24;

    internal static bool IsValidName(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.ForAll(letter => letter is >= 'a' and <= 'z' or >= '0' and <= '9' or '-');

    /// <summary>Returns the words for a state machine in a message.</summary>
    internal static string Describe(string name) => name == Main ? "the main state machine" : $"the part '{name}'";

    /// <summary>Returns the position of a part in a list, from 1; none if it is missing.</summary>
    internal static Option<int> FindNumber(IReadOnlyList<PartLevel> parts, string name)
    {
        for (var i = 0; i < parts.Count; i++)
            if (parts[i].Name == name) return i + 1;
        return None;
    }

    /// <summary>Returns the level of a part in a list; 0 if it is missing.</summary>
    internal static int GetLevel(IReadOnlyList<PartLevel> parts, string name) =>
        FindNumber(parts, name) is { IsSome: true } number ? parts[(int)number - 1].FeatureLevel : 0;
}
