using System.Buffers.Binary;
using System.Collections.Generic;
using System.IO;
using System.Numerics;
using System.Threading.Tasks;

namespace RxRaft.Samples.Playground.Tests;

/// <summary>Opens, compares and changes recordings.</summary>
internal static class RecordingSupport
{
    public static Task<OpenedRecording> OpenAsync(params IEnumerable<RecordingFile> files) =>
        RecordingLoader.OpenAsync([.. files], _ => Task.CompletedTask);

    public static RecordingFile[] WriteFiles(Func<string, IEnumerable<string>> write)
    {
        var directory = Directory.CreateTempSubdirectory("rxraft-");
        try
        {
            return [.. write(directory.FullName).Select(path =>
                new RecordingFile(Path.GetRelativePath(directory.FullName, path).Replace('\\', '/'), File.ReadAllBytes(path)))];
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    public static void PrepareAll(this OpenedRecording recording) => Assert.False(recording.Prepare(TimeSpan.MaxValue));

    public static string[] GetTexts(this ITimeline timeline) => [.. timeline.GetEvents(0).Select(item => item.Text).OfType<string>()];

    public static NodeMoment GetNode(this Moment moment, NodeId? id) => moment.Nodes.Single(node => node.State.Self == id);

    public static void AssertSameState(NodeState expected, NodeState actual) =>
        Assert.Empty(NodeStateComparison.FindDifferences(expected, actual));

    /// <summary>Returns the body of each record, by the layout in journal.proto.</summary>
    public static List<byte[]> GetBodies(this RecordingFile file)
    {
        var bodies = new List<byte[]>();
        for (var rest = file.Content.Span[8..]; !rest.IsEmpty; rest = rest[(12 + bodies[^1].Length)..])
            bodies.Add(rest.Slice(12, BinaryPrimitives.ReadInt32LittleEndian(rest)).ToArray());
        return bodies;
    }

    /// <summary>Returns a file with other records, and valid checksums.</summary>
    public static RecordingFile WithBodies(this RecordingFile file, IEnumerable<byte[]> bodies)
    {
        var bytes = new List<byte>(file.Content[..8].ToArray());
        foreach (var body in bodies)
        {
            byte[] header = [.. BitConverter.GetBytes(body.Length), .. ComputeChecksum(body)];
            bytes.AddRange([.. header, .. ComputeChecksum(header), .. body]);
        }

        return new(file.Name, [.. bytes]);
    }

    private static byte[] ComputeChecksum(byte[] bytes) => BitConverter.GetBytes(~bytes.Aggregate(~0u, BitOperations.Crc32C));
}
