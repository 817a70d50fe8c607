using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Net.Http;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Threading.Tasks;
using Microsoft.Data.Sqlite;

namespace RxRaft.Verification;

/// <summary>An order, as the sample sends it.</summary>
internal sealed record ShopOrder(Guid Id, string Item, string Status, DateTimeOffset PayBy, DateTimeOffset ChangedAt, string Email);

/// <summary>The three replicas and the projection of the sample, and the files that they write.</summary>
internal sealed class ShopProcesses(string program) : ProcessCluster
{
    /// <summary>The number of the projection among the processes. The replicas have their ids.</summary>
    public const int Projection = 0;

    /// <summary>The preferred leader. Its wall clock is two hours ahead.</summary>
    public const int Preferred = 1;

    public const string DeadDomain = "dead.example";

    private readonly string fakeTimeLibrary = FindFakeTimeLibrary();
    private readonly int port = FreePorts.GetConsecutivePorts(7).Head;

    public static int[] Replicas => [1, 2, 3];

    public DateTimeOffset StartedAt { get; } = DateTimeOffset.UtcNow;

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };

    /// <summary>The resets of the projection so far, without its first load.</summary>
    public int ProjectionResets => GetLog(Projection).Count(line => Regex.IsMatch(line, @"^Projection: reset \((?!Start)"));

    private DirectoryInfo MailDirectory => Directory.CreateDirectory(GetPath("mails"));

    public Uri GetUrl(int replica, string path) => new($"http://127.0.0.1:{port + replica}/{path}");

    public void Start(int process)
    {
        var command = Programs.Dotnet(
            program, process == Projection ? "--Projection=true" : $"--Replica={process}", $"--Data={RootDirectory}", $"--Port={port}",
            "--StopWithParent=true", "--Raft:Snapshots:Entries=2000",       // so that replicas restart from snapshots
            $"--Raft:LeaderPriority={(process == Preferred ? 2 : 1)}", "--Raft:PreferredLeaderDelay=00:00:02",
            "--Mails:AlarmAge=00:00:15", "--Logging:LogLevel:Orders.MailSender=Information", "--AllowOperators=true");
        Start(process, process != Preferred ? command : command.WithEnvironmentVariables(variables => variables
            .Set(command.EnvironmentVariables).Set("LD_PRELOAD", fakeTimeLibrary).Set("FAKETIME", "+2h")
            .Set("FAKETIME_DONT_FAKE_MONOTONIC", "1").Set("FAKETIME_FORCE_MONOTONIC_FIX", "0")));
    }

    /// <summary>Sends SIGTERM, and waits for the end of the process.</summary>
    /// <exception cref="DeployException">The process has failed.</exception>
    public async Task TerminateAsync(int process)
    {
        SendSignal(process, Signals.Terminate);
        var code = await this[process].WaitForExit();
        if (code != 0) throw new DeployException($"Process {process} has ended with the code {code}");
    }

    /// <summary>Lets the mail server of <see cref="DeadDomain"/> hang, or answer again.</summary>
    public void SetDeadServer(bool isDead)
    {
        var marker = Path.Combine(MailDirectory.FullName, $"{DeadDomain}.down");
        if (isDead) File.WriteAllText(marker, "");
        else File.Delete(marker);
    }

    /// <summary>Returns each call of a mail server so far, from the logs.</summary>
    public IEnumerable<(string Key, string Domain)> ReadMailCalls() => Names.SelectMany(GetLog)
        .Select(line => Regex.Match(line, @"Sending (\S+) to (\S+)")).Where(call => call.Success)
        .Select(call => (call.Groups[1].Value, call.Groups[2].Value));

    /// <exception cref="DeployException">The process had ended by itself.</exception>
    public override void Kill(object node)
    {
        if (this[node].Exited.IsCompleted) throw new DeployException($"Process {node} has ended:\n{this[node].GetText()}");

        base.Kill(node);
    }

    /// <summary>Returns the order and the status of each mail. A file that is being written counts as missing.</summary>
    public List<(Guid Order, string Status)> ReadMails()
    {
        var mails = new List<(Guid, string)>();
        foreach (var file in MailDirectory.EnumerateFiles("*.json").Where(file => file.Length > 0))
        {
            var mail = JsonElement.Parse(File.ReadAllBytes(file.FullName));
            mails.Add((mail.GetProperty("OrderId").GetGuid(), mail.GetProperty("Status").GetString()!));
        }

        return mails;
    }

    public List<(Guid Order, string Status)> ReadRows()
    {
        using var database = new SqliteConnection($"Data Source={GetPath("orders.db")};Pooling=false");
        database.Open();
        using var query = new SqliteCommand("SELECT id, status FROM orders", database);
        using var reader = query.ExecuteReader();
        var rows = new List<(Guid, string)>();
        while (reader.Read()) rows.Add((Guid.Parse(reader.GetString(0)), reader.GetString(1)));
        return rows;
    }

    public override void Dispose()
    {
        Http.Dispose();
        base.Dispose();
    }

    private static string FindFakeTimeLibrary() =>
        (OperatingSystem.IsLinux() ? Directory.EnumerateDirectories("/usr/lib").Append("/usr/lib").Append("/usr/lib64") : [])
            .Select(folder => Path.Combine(folder, "faketime", "libfaketimeMT.so.1")).FirstOrDefault(File.Exists)
        ?? throw new DeployException("The wrong clock needs Linux and libfaketime: run 'apt-get install libfaketime'");
}
