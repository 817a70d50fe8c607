using System.Text.Json.Nodes;

namespace RxRaft.Releases;

/// <summary>A temporary copy of one stored cluster, with the values that its release has read from it.</summary>
internal sealed class ClusterCopy : IDisposable
{
    private readonly DirectoryInfo temporary = Directory.CreateTempSubdirectory("rxraft-release-");

    private ClusterCopy(string version, string cluster) => Values = ReadValues(version, cluster);

    public JsonObject Values { get; }

    /// <summary>The options for a node of the same user's release as the one that has left the data.</summary>
    public ShopNodeOptions Options => field ??= new(GetPath("1"), FreePorts.GetEndPoint())
    {
        Shop = new(maxFeatureLevel: (int)Values["Cluster"]!["FeatureLevel"]!) { SuspendsTimers = true },
    };

    public static ReleaseFolder GetFolder(string version) => new(StoredReleases.GetPath(version));

    public static JsonObject ReadValues(string version, string cluster) =>
        JsonNode.Parse(File.ReadAllText(GetFolder(version).GetValuesFile(cluster)))!.AsObject();

    public static ClusterCopy Create(string version, string cluster)
    {
        var copy = new ClusterCopy(version, cluster);
        StoredReleases.CopyFiles(GetFolder(version).GetDataDirectory(cluster), copy.Options.DataDirectory);
        return copy;
    }

    /// <summary>Restores the backup of a release with the tool.</summary>
    public static async Task<ClusterCopy> RestoreAsync(string version)
    {
        var copy = new ClusterCopy(version, ReleaseFolder.WithSnapshot);
        string[] arguments = ["restore", GetFolder(version).Backup, "--data", copy.Options.DataDirectory, "--node", "1", "--no-probe"];
        using var output = new StringWriter();
        var exitCode = await Tool.Program.RunAsync(arguments, output, output);
        Assert.True(exitCode == 0, output.ToString());
        return copy;
    }

    public string GetPath(string name) => Path.Combine(temporary.FullName, name);

    /// <summary>Starts a node, and waits until it has applied its log. Fails with the alarm if the node cannot do that.</summary>
    public async Task<ShopNode> OpenAsync(ShopNodeOptions? options = null)
    {
        var node = await ShopNode.StartAsync(options ?? Options);
        try
        {
            await WaitUntil(() => HasReplayed(node.Node.Status) || FindDataAlarms(node).Any());
            AssertNoDataAlarm(node);
            return node;
        }
        catch (Exception)
        {
            await node.DisposeAsync();
            throw;
        }
    }

    public static void AssertNoDataAlarm(ShopNode node)
    {
        var alarms = FindDataAlarms(node).Select(alarm => $"{alarm.Kind.Name}: {alarm.Message}").ToList();
        Assert.True(alarms is [], string.Join(Environment.NewLine, alarms));
    }

    public void Dispose() => temporary.Delete(recursive: true);

    private static bool HasReplayed(NodeStatus status) => status.Role == NodeRole.Leader && status.AppliedIndex == status.LastIndex;

    private static IEnumerable<Alarm> FindDataAlarms(ShopNode node)
    {
        AlarmKind[] kinds =
        [
            AlarmKind.ApplyStopped, AlarmKind.StateDiverged, AlarmKind.LogDamaged, AlarmKind.SnapshotDamaged, AlarmKind.SnapshotFailed,
            AlarmKind.UpgradeFailed,
        ];
        return node.Node.Status.Alarms.Where(alarm => kinds.Contains(alarm.Kind));
    }
}
