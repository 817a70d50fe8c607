using System.Threading.Tasks;

namespace RxRaft.Samples.KeyValue;

/// <summary>The program as users start it: without --id it runs three nodes in child processes.</summary>
public sealed class LocalCluster : ProcessCluster, IAsyncLifetime
{
    private readonly TestProcess program;

    /// <summary>Without options, for tests that share a cluster as class fixture.</summary>
    public LocalCluster() : this([]) { }

    /// <param name="options">Additional options of the program.</param>
    internal LocalCluster(params string[] options)
    {
        var (clientPort, raftPort) = FindFreePorts();
        ClientPorts = Seq(clientPort, clientPort + 1, clientPort + 2);
        program = Start("launcher", CreateCommand(GetPath("data"), clientPort, raftPort, options));
    }

    /// <summary>The port of each node for clients.</summary>
    public Seq<int> ClientPorts { get; }

    /// <summary>Finds the first of three free ports for clients, and the first of three for the nodes.</summary>
    public static (int ClientPort, int RaftPort) FindFreePorts()
    {
        var firstPort = FreePorts.GetConsecutivePorts(6).Head;
        return (firstPort, firstPort + 3);
    }

    internal static TestProcess StartProgram(string directory, int clientPort, int raftPort, params string[] options) =>
        new(CreateCommand(directory, clientPort, raftPort, options));

    /// <summary>Waits until the cluster has a leader.</summary>
    public async ValueTask InitializeAsync() => await program.WaitForLine("^ready$");

    /// <summary>xunit does not call <c>Dispose</c> on a fixture that has this method.</summary>
    public ValueTask DisposeAsync()
    {
        Dispose();
        return default;
    }

    private static CliWrap.Command CreateCommand(string directory, int clientPort, int raftPort, string[] options) =>
        SampleProcess.CreateCommand(
            ["--data", directory, "--port", $"{clientPort}", "--raft-port", $"{raftPort}", "--election-ms", "300-600", .. options]);
}
