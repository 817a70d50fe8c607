using System.Security.Cryptography;
using RxRaft.Samples.Launcher;

namespace FeatureFlags;

/// <summary>Runs replicas on this machine, with their files in ./data. A deployed service does not need this file.</summary>
internal static class LocalReplicas
{
    private const string TokenFile = "data/token";
    private static readonly int[] FirstMembers = [1, 2, 3];

    /// <summary>Starts three processes, and waits until all have ended. They stop when their input closes with this process.</summary>
    public static async Task<int> RunAllAsync(string[] args)
    {
        GetToken();
        Console.WriteLine($"export RXRAFT_TOKEN=$(cat {Path.GetFullPath(TokenFile)})");
        Console.CancelKeyPress += (_, signal) => signal.Cancel = true;          // the replicas get Ctrl+C, too
        return (await Task.WhenAll(FirstMembers.Select(async id =>
        {
            var replica = new ChildProgram(typeof(Flags).Assembly, [$"--Replica={id}", "--StopWithParent=true", .. args])
            {
                OnLine = ChildProgram.Print,
            };
            var exitCode = await replica.Start().Exit;
            Console.WriteLine($"Replica {id} has ended. To start it alone: dotnet run -- --replica {id}");
            return exitCode;
        }))).Max();
    }

    /// <summary>Returns the settings of one replica. One with an id above 3 joins the first three.</summary>
    public static string[] GetSettings(int id)
    {
        Console.WriteLine($"Replica {id}: http://127.0.0.1:{5000 + id}, process {Environment.ProcessId}, {Path.GetFullPath($"data/{id}")}");
        return
        [
            $"--Urls=http://127.0.0.1:{5000 + id}", $"--Token={GetToken()}",
            $"--Raft:Id={id}", $"--Raft:Listen=127.0.0.1:{7000 + id}", $"--Raft:DataDirectory=data/{id}",
            "--Raft:IsDataDisposable=true",         // a demo starts anew when its data is deleted
            .. FirstMembers.Append(id).Select(peer => $"--Raft:Peers:{peer}=127.0.0.1:{7000 + peer}"),
        ];
    }

    private static string GetToken()
    {
        if (OperatingSystem.IsWindows()) Directory.CreateDirectory("data");
        else Directory.CreateDirectory("data").UnixFileMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        if (!File.Exists(TokenFile)) File.WriteAllText(TokenFile, RandomNumberGenerator.GetHexString(32));
        return File.ReadAllText(TokenFile).Trim();
    }
}
