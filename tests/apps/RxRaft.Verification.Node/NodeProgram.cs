namespace RxRaft.Verification;

internal static class NodeProgram
{
    private static int Main(string[] args)
    {
        var root = new Cli.RootCommand("The processes that RxRaft.Tests starts.")
        {
            WriteStorageCommand.Create(), ReplicaCommand.Create(), LocalTimeCommand.Create(),
        };
        return root.Parse(args).Invoke();
    }
}
