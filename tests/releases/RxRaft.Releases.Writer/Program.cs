using RxRaft.Releases.Writer;

// Each cluster needs a process of its own: its clients must end without releasing their locks and partitions.
switch (args)
{
    case [ReleaseFolder.WithoutSnapshot, var path]:
        await new ClusterWriter(new(path), takesSnapshot: false).WriteAsync();
        return 0;
    case [ReleaseFolder.WithSnapshot, var path]:
        await new ClusterWriter(new(path), takesSnapshot: true).WriteAsync();
        return 0;
    case ["recordings", var path]:
        ShopWorkload.Record(new ReleaseFolder(path).Recordings);
        return 0;
    default:
        await Console.Error.WriteLineAsync("Name a part (without-snapshot, with-snapshot or recordings), and the folder of the release.");
        return 2;
}
