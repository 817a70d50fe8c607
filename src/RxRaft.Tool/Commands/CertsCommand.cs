using System.CommandLine;
using RxRaft.Transport;
using static RxRaft.Tool.CommandExtensions;

namespace RxRaft.Tool;

/// <summary>Creates certificates for nodes, clients and operators.</summary>
internal static class CertsCommand
{
    private const int DefaultDays = 365;

    public static Command Create()
    {
        var cluster = new Option<string>("--cluster") { Description = "The name of the cluster.", Required = true };
        var nodes = new Option<string[]>("--node-ids") { Description = "The nodes to add or renew, such as 1,2,3." };
        var shared = new Option<bool>("--shared") { Description = "Give all these nodes one certificate, as a StatefulSet needs." };
        var clients = new Option<string[]>("--clients") { Description = "The clients and operators to add or renew, such as shop,ada." };
        var folder = new Option<string>("--out")
        {
            HelpName = "directory",
            Description = "The directory. An existing CA in it is reused.",
            Required = true,
        };
        var days = new Option<ulong?>("--days") { Description = $"Days of validity. Default: {DefaultDays}.", CustomParser = ParseNumber };
        return new Command("certs", "Create a CA and TLS certificates.") { cluster, nodes, shared, clients, folder, days }
            .WithAction((input, output, _) =>
            {
                var ids = SplitValues(input.GetValue(nodes)).Select(ParseId).Distinct();
                var name = ParseCluster(input.GetRequiredValue(cluster));
                var subjects = ListSubjects(name, [.. ids], input.GetValue(shared), SplitValues(input.GetValue(clients)));
                var (path, lifetime) = (input.GetRequiredValue(folder), input.GetValue(days) ?? DefaultDays);
                if (subjects is []) throw new ToolException(ExitCode.Usage, "--node-ids is empty: list some, as in 1,2, or give --clients");
                if (path.Length == 0 || File.Exists(path)) throw new ToolException(ExitCode.Usage, $"--out is '{path}': name a directory");
                if (lifetime is 0 or > CertificateDirectory.AuthorityDays)
                    throw new ToolException(ExitCode.Usage, $"--days is {lifetime}, but must be 1 to {CertificateDirectory.AuthorityDays}");

                Issue(new(path, name), subjects, (int)lifetime, output);
                return Task.FromResult(ExitCode.Success);
            });
    }

    private static List<CertificateSubject> ListSubjects(ClusterName cluster, NodeId[] nodes, bool isShared, string[] clients)
    {
        if (clients.FirstOrDefault(name => !CertificateOwner.IsValidName(name)) is { } invalid)
            throw new ToolException(ExitCode.Usage, $"--clients has the name '{invalid}': {CertificateOwner.NameRule}");

        List<CertificateSubject> subjects = isShared && nodes is not []
            ? [new("all nodes", "nodes", [.. nodes.Select(id => NodeCertificate.GetUriName(cluster, id))], IsNode: true)]
            : [.. nodes.Select(id => new CertificateSubject($"{id}", $"node-{id.Value}", [NodeCertificate.GetUriName(cluster, id)], true))];
        foreach (var name in clients.Distinct())
            subjects.Add(new(name, $"client-{name}", [NodeCertificate.GetClientUriName(cluster, name)], IsNode: false));
        return subjects;
    }

    private static void Issue(CertificateDirectory directory, List<CertificateSubject> subjects, int days, Output output)
    {
        var isNew = !directory.HasAuthority;
        using var authority = isNew ? directory.CreateAuthority() : directory.LoadAuthority();
        var issued = subjects.ConvertAll(subject => directory.Issue(authority, subject, days));
        output.Print(new { CertificateAuthorityPath = directory.AuthorityPath, IsNewAuthority = isNew, Certificates = issued },
        [
            $"{(isNew ? "Created an" : "Used the existing")} authority. Keep {directory.AuthorityKeyPath} secret: no node needs it.",
            .. issued.SelectMany(one => new[]
            {
                "",
                $"Settings of {one.Name}, valid until {one.Expires:u}:",
                $"  Raft__Tls__CertificatePath={one.CertificatePath}",
                $"  Raft__Tls__PrivateKeyPath={one.PrivateKeyPath}",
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
