using System.Collections.Generic;
using System.Linq;

namespace RxRaft;

/// <summary>Checks the options of a node, and that they fit its transport and storage.</summary>
internal static class NodeOptionsValidation
{
    /// <exception cref="ArgumentException">An option is wrong; the message names every such option and its value.</exception>
    public static void Validate(RaftNodeOptions options)
    {
        ArgumentNullException.ThrowIfNull(options.Transport, nameof(options.Transport));
        ArgumentNullException.ThrowIfNull(options.Storage, nameof(options.Storage));
        ArgumentNullException.ThrowIfNull(options.Protocol.Limits, "Protocol.Limits");
        ArgumentNullException.ThrowIfNull(options.Protocol.Snapshots, "Protocol.Snapshots");

        var problems = FindProblems(options).ToArray();
        if (problems.Length > 0) throw new ArgumentException(string.Join("; ", problems));
    }

    private static IEnumerable<string> FindProblems(RaftNodeOptions options) =>
    [
        .. options.InitialConfiguration is { } members
            ? options.Protocol.FindProblems(options.Id, members)
            : options.Protocol.FindProblems(),
        .. FindUnreachableMembers(options),
        .. FindIdProblems(options),
        .. RequestTimeouts.FindProblem(options.RequestTimeout),
        .. MessageSizeBounds.FindProblems(options.Protocol.Limits, options.Transport.MaxMessageBytes),
    ];

    private static IEnumerable<string> FindUnreachableMembers(RaftNodeOptions options)
    {
        if (options.InitialConfiguration is not { } configuration) yield break;

        foreach (var member in configuration.Members)
            if (member != options.Id && !options.Transport.IsKnownNode(member))
                yield return $"The configuration ({configuration}) contains {member}, which the transport does not know";
    }

    private static IEnumerable<string> FindIdProblems(RaftNodeOptions options)
    {
        var id = options.Id;
        if (options.Transport.NodeId != id) yield return $"Id is {id}, but the transport belongs to {options.Transport.NodeId}";
        if (id == default) yield return $"Id is {id}: {NodeIdRules.StartAtOne}";
        if (options.InitialConfiguration is { } configuration && configuration.MemberSet.Contains(default))
            yield return $"The configuration ({configuration}) contains {default(NodeId)}: {NodeIdRules.StartAtOne}";
        if (options.Storage.Owner.Case is NodeId owner && owner != id) yield return $"Id is {id}, but the storage belongs to {owner}";
    }
}
