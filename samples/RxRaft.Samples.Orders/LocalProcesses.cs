using RxRaft.Samples.Launcher;
using RxRaft.Transport;

namespace Orders;

/// <summary>Runs three replicas and the projection on this machine. A deployed service does not need this file.</summary>
/// <param name="Data">The directory of all files.</param>
/// <param name="Port">Replica N serves HTTP at this port plus N, and Raft at this port plus 3 plus N.</param>
/// <param name="Certificates">The directory that <c>rxraft certs</c> has filled; null to run without TLS.</param>
internal sealed record LocalProcesses(string Data, int Port, string? Certificates = null)
{
    private static readonly int[] Replicas = [1, 2, 3];

    public string DatabaseFile => Path.Combine(Directory.CreateDirectory(Data).FullName, "orders.db");

    public string[] RaftAddresses => [.. Replicas.Select(GetRaftAddress)];

    /// <summary>Starts all processes, and waits until they have ended. They stop when their input closes with this process.</summary>
    public async Task<int> RunAllAsync(string[] args)
    {
        Console.WriteLine($"Open {GetUrl(1)}, {GetUrl(2)} or {GetUrl(3)}. The mails and orders.db are in {Path.GetFullPath(Data)}");
        Console.CancelKeyPress += (_, signal) => signal.Cancel = true;          // the other processes get Ctrl+C, too
        string[] parts = [.. Replicas.Select(id => $"--Replica={id}"), "--Projection=true"];
        return (await Task.WhenAll(parts.Select(async part =>
        {
            var program = new ChildProgram(typeof(Shop).Assembly, [part, "--StopWithParent=true", .. args]) { OnLine = ChildProgram.Print };
            var process = program.Start();
            Console.WriteLine($"{part} is process {process.Id}");
            var exitCode = await process.Exit;
            Console.WriteLine($"{part} has ended. To start it alone: dotnet run -- {part}");
            return exitCode;
        }))).Max();
    }

    /// <summary>Returns the configuration of one replica.</summary>
    public string[] GetSettings(int id) =>
    [
        $"--Urls={GetUrl(id)}", $"--MailDirectory={Path.Combine(Data, "mails")}", "--Raft:Cluster=orders", $"--Raft:Id={id}",
        $"--Raft:Listen={GetRaftAddress(id)}", $"--Raft:DataDirectory={Path.Combine(Data, $"{id}")}",
        "--Raft:IsDataDisposable=true",         // a demo starts anew when its data is deleted
        .. Replicas.Select(peer => $"--Raft:Peers:{peer}={GetRaftAddress(peer)}"),
        "--Logging:LogLevel:Default=Warning", "--Logging:Console:FormatterName=simple",
        "--Logging:Console:FormatterOptions:SingleLine=true",
        "--Logging:LogLevel:Microsoft.AspNetCore.DataProtection=Error",     // it warns that Blazor's keys are stored unencrypted
        .. GetTls($"node-{id}") is { } tls ? GetTlsSettings(tls) : [],
    ];

    /// <summary>Returns the files of one node or client; null without TLS.</summary>
    public TlsOptions? GetTls(string name) => Certificates is null ? null : new()
    {
        CertificatePath = Path.Combine(Certificates, $"{name}.pem"),
        PrivateKeyPath = Path.Combine(Certificates, $"{name}.key"),
        CertificateAuthorityPath = Path.Combine(Certificates, "ca.pem"),
    };

    private static string[] GetTlsSettings(TlsOptions tls) =>
    [
        $"--Raft:Tls:CertificatePath={tls.CertificatePath}", $"--Raft:Tls:PrivateKeyPath={tls.PrivateKeyPath}",
        $"--Raft:Tls:CertificateAuthorityPath={tls.CertificateAuthorityPath}",
        "--Raft:Clients:projection:Read:0=main", "--Raft:Clients:support:IsOperator=true",
    ];

    private string GetUrl(int id) => $"http://127.0.0.1:{Port + id}";

    private string GetRaftAddress(int id) => $"127.0.0.1:{Port + Replicas.Length + id}";
}
