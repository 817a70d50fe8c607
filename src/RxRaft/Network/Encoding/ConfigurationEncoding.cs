using Google.Protobuf.Collections;

namespace RxRaft.Transport;

/// <summary>Converts cluster configurations to and from lists of node ids.</summary>
internal static class ConfigurationEncoding
{
    /// <summary>Returns the members of a configuration. Only a joint configuration has next voters.</summary>
    private static (NodeIds Voters, NodeIds NextVoters,
        NodeIds Learners) GetMembers(ClusterConfiguration configuration) => configuration switch
        {
            ClusterConfiguration.Simple(var voters, var learners) => (voters, NodeSet.Empty, learners),
            ClusterConfiguration.Joint(var oldVoters, var nextVoters, var learners) => (oldVoters, nextVoters, learners),
        };

    /// <summary>Creates a configuration from received members.</summary>
    /// <exception cref="InvalidFrameException">The members do not form a valid configuration.</exception>
    private static ClusterConfiguration CreateConfiguration(Seq<NodeId> voters, Seq<NodeId> nextVoters, Seq<NodeId> learners) =>
        (nextVoters.IsEmpty
            ? ConfigurationFactory.CreateSimple(voters, learners)
            : ConfigurationFactory.CreateJoint(voters, nextVoters, learners))
        .Match(configuration => configuration, problem => throw new InvalidFrameException($"Invalid configuration: {problem}"));

    /// <summary>Appends the ids of some nodes, in ascending order.</summary>
    public static void WriteNodes(RepeatedField<ulong> destination, NodeIds nodes)
    {
        foreach (var node in nodes) destination.Add(node.Value);
    }

    /// <summary>Reads a set of node ids. Ignores duplicates.</summary>
    public static NodeIds ReadSet(RepeatedField<ulong> source) =>
        NodeSet.From(source.Map(id => new NodeId(id)));

    /// <summary>Converts a configuration with its metadata.</summary>
    public static Proto.Configuration ToProto(ClusterConfiguration configuration)
    {
        var (voters, nextVoters, learners) = GetMembers(configuration);
        var proto = new Proto.Configuration();
        WriteNodes(proto.Voters, voters);
        WriteNodes(proto.NextVoters, nextVoters);
        WriteNodes(proto.Learners, learners);
        if (!configuration.Metadata.IsEmpty) proto.Metadata = MetadataEncoding.ToProto(configuration.Metadata);
        return proto;
    }

    /// <summary>Reads a configuration with its metadata. A missing one is empty.</summary>
    /// <exception cref="InvalidFrameException">The configuration is invalid.</exception>
    public static ClusterConfiguration FromProto(Proto.Configuration? proto)
    {
        if (proto is null) return ClusterConfiguration.Empty;
        var members = CreateConfiguration(ReadAll(proto.Voters), ReadAll(proto.NextVoters), ReadAll(proto.Learners));
        return members with { Metadata = MetadataEncoding.FromProto(proto.Metadata) };

        static Seq<NodeId> ReadAll(RepeatedField<ulong> source) => toSeq(source).Map(id => new NodeId(id)).Strict();
    }
}
