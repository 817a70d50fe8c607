using System.Collections.Generic;

namespace RxRaft.Protocol;

/// <summary>A state machine of the cluster, with its active feature level.</summary>
/// <param name="Name">1 to 24 lowercase ASCII letters, digits and hyphens.</param>
/// <param name="FeatureLevel">From 1.</param>
[Experimental("RXRAFT001")]
public sealed record StateMachineLevel(string Name, int FeatureLevel)
{
    /// <summary>The name that the state machine <c>main</c> has in the protocol.</summary>
    internal const string Main = "";

    /// <summary>Messages name the state machines of their sender, so the list must stay short.</summary>
    internal const int MaxCount = 16, MaxNameLength = 24;

    internal static bool IsValidName(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.ForAll(letter => letter is >= 'a' and <= 'z' or >= '0' and <= '9' or '-');

    /// <summary>Returns the words for a state machine in a message.</summary>
    internal static string Describe(string name) => name == Main ? "the main state machine" : $"the state machine '{name}'";

    /// <summary>Returns the position of a state machine in a list, from 1; none if it is missing.</summary>
    internal static Option<int> FindNumber(IReadOnlyList<StateMachineLevel> levels, string name)
    {
        for (var i = 0; i < levels.Count; i++)
            if (levels[i].Name == name) return i + 1;
        return None;
    }

    /// <summary>Returns the level of a state machine in a list; 0 if it is missing.</summary>
    internal static int GetLevel(IReadOnlyList<StateMachineLevel> levels, string name) =>
        FindNumber(levels, name) is { IsSome: true } number ? levels[(int)number - 1].FeatureLevel : 0;
}
