using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Data.Sqlite;

namespace RxRaft.Verification;

/// <summary>An order, as the sample sends it.</summary>
internal sealed record ShopOrder(Guid Id, string Item, string Status, DateTimeOffset PayBy, DateTimeOffset ChangedAt);

/// <summary>The three replicas and the projection of the sample, and the files that they write.</summary>
internal sealed class ShopProcesses(string program, string directory) : IDisposable
{
    /// <summary>The number of the projection among the processes. The replicas have their ids.</summary>
    public const int Projection = 0;

    private readonly int port = FreePorts.GetConsecutivePorts(7).Head;
    private readonly List<TestProcess>[] runs = [[], [], [], []];

    public static int[] Replicas => [1, 2, 3];

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };

    /// <summary>The resets of the projection so far, without its first load.</summary>
    public int ProjectionResets =>
        runs[Projection].SelectMany(run => run.GetLines()).Count(line => Regex.IsMatch(line, @"^Projection: reset \((?!Start)"));

    public Uri GetUrl(int replica, string path) => new($"http://127.0.0.1:{port + replica}/{path}");

    public void Start(int process) => runs[process].Add(new(Programs.Dotnet(
        program, process == Projection ? "--Projection=true" : $"--Replica={process}", $"--Data={directory}", $"--Port={port}",
        "--StopWithParent=true", "--Raft:Snapshots:Entries=2000")));        // so that replicas restart from snapshots

    /// <exception cref="DeployException">The process had ended by itself.</exception>
    public void Kill(int process)
    {
        if (runs[process][^1].Exited.IsCompleted) throw new DeployException($"Process {process} has ended:\n{runs[process][^1].GetText()}");

        runs[process][^1].Dispose();
    }

    /// <summary>Returns the order and the status of each mail. A file that is being written counts as missing.</summary>
    public List<(Guid Order, string Status)> ReadMails()
    {
        var mails = new List<(Guid, string)>();
        foreach (var file in Directory.CreateDirectory(Path.Combine(directory, "mails")).EnumerateFiles().Where(file => file.Length > 0))
        {
            var mail = JsonElement.Parse(File.ReadAllBytes(file.FullName));
            mails.Add((mail.GetProperty("OrderId").GetGuid(), mail.GetProperty("Status").GetString()!));
        }

        return mails;
    }

    public List<(Guid Order, string Status)> ReadRows()
    {
        using var database = new SqliteConnection($"Data Source={Path.Combine(directory, "orders.db")};Pooling=false");
        database.Open();
        using var query = new SqliteCommand("SELECT id, status FROM orders", database);
        using var reader = query.ExecuteReader();
        var rows = new List<(Guid, string)>();
        while (reader.Read()) rows.Add((Guid.Parse(reader.GetString(0)), reader.GetString(1)));
        return rows;
    }

    /// <summary>Kills the processes, and writes their logs to files.</summary>
    public void Dispose()
    {
        Http.Dispose();
        for (var process = 0; process < runs.Length; process++)
        {
            foreach (var run in runs[process]) run.Dispose();
            File.WriteAllLines(Path.Combine(directory, $"{process}.log"), runs[process].SelectMany(run => run.GetLines()));
        }
    }
}
