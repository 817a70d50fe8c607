using System.CommandLine;
using static RxRaft.Tool.CommandExtensions;

namespace RxRaft.Tool;

/// <summary>Creates certificates for TLS between the nodes.</summary>
internal static class CertsCommand
{
    private const int DefaultDays = 365;

    public static Command Create()
    {
        var cluster = new Option<string>("--cluster") { Description = "The name of the cluster.", Required = true };
        var nodes = new Option<string[]>("--nodes") { Description = "The nodes to add or renew, such as 1,2,3." };
        var client = new Option<bool>("--client") { Description = "Add or renew the certificate of remote clients." };
        var folder = new Option<string>("--out") { Description = "The directory. An authority in it is used again.", Required = true };
        var days = new Option<ulong?>("--days") { Description = $"The lifetime. Default: {DefaultDays}.", CustomParser = ParseNumber };
        return new Command("certs", "Create an authority and node certificates for a trial.") { cluster, nodes, client, folder, days }
            .WithAction((input, output, _) =>
            {
                var ids = SplitValues(input.GetValue(nodes)).Select(NodeId? (id) => ParseId(id)).Distinct().ToList();
                if (input.GetValue(client)) ids.Add(null);
                var (path, lifetime) = (input.GetRequiredValue(folder), input.GetValue(days) ?? DefaultDays);
                if (ids.Count == 0) throw new ToolException(ExitCode.Usage, "--nodes is empty: list ids, such as 1,2,3, or give --client");
                if (path.Length == 0 || File.Exists(path)) throw new ToolException(ExitCode.Usage, $"--out is '{path}': name a directory");
                if (lifetime is 0 or > CertificateDirectory.AuthorityDays)
                    throw new ToolException(ExitCode.Usage, $"--days is {lifetime}, but must be 1 to {CertificateDirectory.AuthorityDays}");

                Issue(new(path, ParseCluster(input.GetRequiredValue(cluster))), ids, (int)lifetime, output);
                return Task.FromResult(ExitCode.Success);
            });
    }

    private static void Issue(CertificateDirectory directory, List<NodeId?> ids, int days, Output output)
    {
        var isNew = !directory.HasAuthority;
        using var authority = isNew ? directory.CreateAuthority() : directory.LoadAuthority();
        var issued = ids.ConvertAll(id => directory.Issue(authority, id, days));
        output.Print(new { CertificateAuthorityPath = directory.AuthorityPath, IsNewAuthority = isNew, Nodes = issued },
        [
            $"{(isNew ? "Created an" : "Used the existing")} authority. Keep {directory.AuthorityKeyPath} secret: no node needs it.",
            .. issued.SelectMany(node => new[]
            {
                "",
                $"Settings of {(node.Id is { } id ? $"S{id}" : "remote clients")}, valid until {node.Expires:u}:",
                $"  Raft__Tls__CertificatePath={node.CertificatePath}",
                $"  Raft__Tls__PrivateKeyPath={node.PrivateKeyPath}",
                $"  Raft__Tls__CertificateAuthorityPath={directory.AuthorityPath}",
            }),
        ]);
    }

    private static ClusterName ParseCluster(string name)
    {
        try
        {
            return new(name);
        }
        catch (ArgumentException failure)
        {
            throw new ToolException(ExitCode.Usage, $"--cluster: {failure.Message.Split(" (Parameter")[0]}");
        }
    }
}
