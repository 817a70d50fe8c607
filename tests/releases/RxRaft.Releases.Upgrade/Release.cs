namespace RxRaft.Releases.Upgrade;

/// <summary>A version of RxRaft, and the folder with the programs that .ci/previous-release has made from its packages.</summary>
internal sealed record Release(string Version, string Folder)
{
    public string ServicePath => Path.Combine(Folder, "service", "Service.dll");

    public string ToolPath => Path.Combine(Folder, "tool", "rxraft");

    public override string ToString() => Version;
}
