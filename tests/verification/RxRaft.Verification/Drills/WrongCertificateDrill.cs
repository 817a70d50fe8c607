using System.IO;
using System.Linq;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>security.md: a renewed certificate lacks the usage <c>clientAuth</c>.</summary>
internal sealed class WrongCertificateDrill(DrillSite site) : Drill(site, size: 3, AlarmKind.CertificateRefused)
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";

    protected override string[] GetSettings(ServiceNode node) =>
    [
        $"Tls:CertificatePath={GetFile(node, "pem")}", $"Tls:PrivateKeyPath={GetFile(node, "key")}",
        $"Tls:CertificateAuthorityPath={Site.GetPath("tls/ca.pem")}",
    ];

    protected override async Task RehearseAsync()
    {
        BeginStep("Create an authority and certificates");
        await RunToolAsync("certs --cluster ledger --node-ids 1,2,3 --out tls", Done, "Created an authority");
        await StartUnderLoadAsync();

        var node = await FindLeaderAsync(Nodes);
        BeginStep($"Renew the certificate of the leader {node} without clientAuth");
        RenewWithoutClientAuth(node);
        await ExpectLogAsync("Alarm CertificateRefused:.*clientAuth", node);
        await WaitForStatusAsync(NeedsAttention, $"{node}: [^\n]*clientAuth");
        await WaitForAnswerAsync(node, "/ready", 200, "Degraded");

        var other = Nodes.First(peer => peer != node);
        BeginStep($"Restart {other}, so that {node} must connect with its previous certificate");
        await RestartAsync(other);
        await WaitUntilHealthyAsync(other);

        BeginStep("Correct the files");
        await RenewAsync(node);
        await ExpectLogAsync("This node now uses the certificate", node);
        await WaitForStatusAsync(Done, "can tolerate 1 more failure");

        BeginStep($"Start {node} with the wrong certificate, and then with a right one");
        await StopAsync(node);
        RenewWithoutClientAuth(node);
        Start(node);
        await WaitUntilAsync($"{node} refuses to start", () => Task.FromResult(node.ExitCode is not (null or 0)));
        await ExpectLogAsync("clientAuth", node);
        await RenewAsync(node);
        await StartAsync(node);
        await WaitForStatusAsync(Done, "can tolerate 1 more failure");
        await AuditAsync();
    }

    private string GetFile(ServiceNode node, string extension) => Site.GetPath($"tls/node-{node.Id}.{extension}");

    private Task RenewAsync(ServiceNode node) =>
        RunToolAsync($"certs --cluster ledger --node-ids {node.Id} --out tls", Done, $"Settings of {node}");

    /// <summary>Issues the node's certificate again, with the same key and names, as an authority for web servers would.</summary>
    private void RenewWithoutClientAuth(ServiceNode node)
    {
        using var authority = X509Certificate2.CreateFromPemFile(Site.GetPath("tls/ca.pem"), Site.GetPath("tls/ca.key"));
        using var old = X509CertificateLoader.LoadCertificateFromFile(GetFile(node, "pem"));
        var request = new CertificateRequest(old.SubjectName, old.PublicKey, HashAlgorithmName.SHA256);
        foreach (var extension in old.Extensions)
            request.CertificateExtensions.Add(
                extension is X509EnhancedKeyUsageExtension ? new X509EnhancedKeyUsageExtension([new(ServerAuth)], false) : extension);
        using var renewed = request.Create(authority, old.NotBefore, old.NotAfter, RandomNumberGenerator.GetBytes(16));
        File.WriteAllText(GetFile(node, "pem"), renewed.ExportCertificatePem());
    }
}
