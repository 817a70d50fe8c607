namespace RxRaft.Releases;

/// <summary>The cases of the theories.</summary>
public static class Stored
{
    public static TheoryData<string> Versions => [.. StoredReleases.Versions];

    public static MatrixTheoryData<string, string> Clusters =>
        new(StoredReleases.Versions, [ReleaseFolder.WithoutSnapshot, ReleaseFolder.WithSnapshot]);
}
