namespace RxRaft;

/// <summary>The name of a cluster. Nodes and storage of different clusters reject each other.</summary>
/// <remarks>It is written into every node's storage and sent when a connection opens.</remarks>
public readonly record struct ClusterName
{
    /// <summary>Maximum length of a name, in characters.</summary>
    public const int MaxLength = 64;

    /// <summary>Creates the name of a cluster.</summary>
    /// <param name="name">1 to 64 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <exception cref="ArgumentException">The name is invalid; the message says why.</exception>
    public ClusterName(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (FindProblem(name).Case is string problem) throw new ArgumentException(problem, nameof(name));

        Name = name;
    }

    /// <summary>The name; never empty.</summary>
    /// <exception cref="InvalidOperationException">This is the default value, which has no name.</exception>
    public string Name => field ?? throw new InvalidOperationException($"This {nameof(ClusterName)} has no name: create it with one");

    /// <summary>Returns the name.</summary>
    public override string ToString() => Name;

    /// <summary>Says why a name is invalid.</summary>
    internal static Option<string> FindProblem(string name)
    {
        if (name.Length is 0 or > MaxLength) return $"A cluster name must have 1 to {MaxLength} characters; '{name}' has {name.Length}";
        foreach (var character in name)
            if (!char.IsAsciiLetterOrDigit(character) && character is not ('.' or '-' or '_'))
                return $"A cluster name may contain only ASCII letters, digits, '.', '-' and '_'; '{name}' contains '{character}'";

        return None;
    }
}
