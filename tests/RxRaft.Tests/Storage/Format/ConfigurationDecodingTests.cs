using System.Linq;
using System.Text.RegularExpressions;

namespace RxRaft.Tests;

/// <summary>Transport and storage accept and reject the same configurations.</summary>
public sealed class ConfigurationDecodingTests
{
    [Theory]
    [MemberData(nameof(InvalidConfigurations.All), MemberType = typeof(InvalidConfigurations))]
    public void Invalid_configuration_is_rejected_by_all_decoders(string voters, string newVoters, string learners, string problem)
    {
        var (voterIds, newVoterIds, learnerIds) = (ParseIds(voters), ParseIds(newVoters), ParseIds(learners));

        Assert.Matches($@"^The attachment is invalid at byte \d+: a Configuration: Invalid configuration: {Regex.Escape(problem)}$",
            Assert.Throws<InvalidFrameException>(() => DecodeFromAppendEntries(voterIds, newVoterIds, learnerIds)).Message);
        Assert.Equal($"Invalid configuration: {problem}",
            Assert.Throws<InvalidFrameException>(() => DecodeFromInstallSnapshot(voterIds, newVoterIds, learnerIds)).Message);
        Assert.Contains($"a Configuration: Invalid configuration: {problem}",
            Assert.Throws<StorageCorruptionException>(() => DecodeFromStorage(voterIds, newVoterIds, learnerIds)).Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "", "")]
    [InlineData("1", "", "")]
    [InlineData("3 1 2", "", "5 4")]
    [InlineData("1 2", "2 3", "1 4")]
    [InlineData("0 18446744073709551615", "7", "0")]
    public void Valid_configuration_is_equal_from_all_decoders(string voters, string newVoters, string learners)
    {
        var expected = newVoters == ""
            ? (ClusterConfiguration)new ClusterConfiguration.Simple(ParseNodes(voters), ParseNodes(learners))
            : new ClusterConfiguration.Joint(ParseNodes(voters), ParseNodes(newVoters), ParseNodes(learners));

        Assert.Equal(expected, DecodeFromAppendEntries(ParseIds(voters), ParseIds(newVoters), ParseIds(learners)));
        Assert.Equal(expected, DecodeFromInstallSnapshot(ParseIds(voters), ParseIds(newVoters), ParseIds(learners)));
        Assert.Equal(expected, DecodeFromStorage(ParseIds(voters), ParseIds(newVoters), ParseIds(learners)));
    }

    private static ClusterConfiguration DecodeFromAppendEntries(ulong[] voters, ulong[] newVoters, ulong[] learners)
    {
        var append = Assert.IsType<RaftMessage.AppendEntries>(Assert.Single(TestFrames.Decode(
            TestFrames.Encode(Proto.Kind.AppendEntries, new Proto.AppendEntries(), EncodeEntry(voters, newVoters, learners)))));
        return Assert.IsType<Payload.Configure>(Assert.Single(append.Entries).Payload).Configuration;
    }

    private static ClusterConfiguration DecodeFromInstallSnapshot(ulong[] voters, ulong[] newVoters, ulong[] learners) =>
        Assert.IsType<RaftMessage.InstallSnapshot>(Assert.Single(TestFrames.Decode(
            TestFrames.Encode((ushort)Proto.Kind.InstallSnapshot, new Proto.InstallSnapshot
            {
                Configuration = ToProto(voters, newVoters, learners),
            })))).Snapshot.Configuration;

    /// <summary>Decodes a stored change with one entry, see formats.md.</summary>
    private static ClusterConfiguration DecodeFromStorage(ulong[] voters, ulong[] newVoters, ulong[] learners)
    {
        byte[] change = [LogEncoding.Change, 1, 0, 0, 0, 1, .. EncodeEntry(voters, newVoters, learners)];
        var record = new StorageByteReader(change, "log", 0).ReadRecord();
        var entry  = Assert.Single(Assert.IsType<LogRecord.Change>(record).Persist.Entries);
        return Assert.IsType<Payload.Configure>(entry.Payload).Configuration;
    }

    private static byte[] EncodeEntry(ulong[] voters, ulong[] newVoters, ulong[] learners)
    {
        var buffer = new ByteWriter();
        buffer.WriteBytes([1, (byte)EntryKind.Configure]);
        buffer.WriteMessage(ToProto(voters, newVoters, learners));
        buffer.WriteVarint(1);      // the term of the entry
        return buffer.Written.ToArray();
    }

    private static Proto.Configuration ToProto(ulong[] voters, ulong[] newVoters, ulong[] learners) =>
        new() { Voters = { voters }, NextVoters = { newVoters }, Learners = { learners } };

    private static ulong[] ParseIds(string text) =>
        [.. text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(id => ulong.Parse(id, null))];

    private static Set<Ascending<NodeId>, NodeId> ParseNodes(string text) => NodeSet.From(ParseIds(text).Select(id => new NodeId(id)));
}
