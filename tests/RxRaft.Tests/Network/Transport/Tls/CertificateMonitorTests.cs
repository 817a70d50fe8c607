using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Security.Cryptography.X509Certificates;
using static RxRaft.Tests.TestCertificates;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

public sealed class CertificateMonitorTests : IDisposable
{
    private readonly string directory = Directory.CreateTempSubdirectory("rxraft").FullName;
    private readonly TlsOptions first = CreateTlsOptions(S1), second = CreateTlsOptions(S1, TrustedAuthority, validDays: 9);
    private readonly List<TransportEvent> events = [];
    private readonly ShiftedClock clock = new();
    private readonly TlsAuthenticator tls;
    private readonly CertificateMonitor monitor;
    private HashMap<AlarmKind, string> alarms;

    public CertificateMonitorTests()
    {
        Save(first);
        var watched = new TlsOptions().WithFiles(PemFiles.Read(GetPath("crt"), GetPath("key"), GetPath("ca")));
        tls     = new(watched with { RevocationMode = X509RevocationMode.Offline }, TestClusterId, clock);
        monitor = new(clock, tls, next => next.FindProblems(TestClusterId, S1), events.Add)
        {
            SetAlarm = (kind, message) => alarms = message.Case is string text ? alarms.AddOrUpdate(kind, text) : alarms.Remove(kind),
        };
    }

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public void Changed_files_are_used_when_they_have_stopped_changing()
    {
        Check();
        Save(second);
        monitor.Check();
        AssertUses(first);

        Check();

        AssertUses(second);
        Assert.IsType<TransportEvent.CertificatesRenewed>(Assert.Single(events));
        Assert.Equal(X509RevocationMode.Offline, tls.Credentials.Options.RevocationMode);
    }

    [Fact]
    public void Changed_files_do_not_lower_the_minimum_version()
    {
        tls.Credentials = new(tls.Credentials.Options with { MinimumVersion = TlsVersion.Tls13 }, clock.GetUtcNow());
        Save(second);

        Check();

        Assert.Equal(TlsVersion.Tls13, tls.Credentials.Options.MinimumVersion);
    }

    [Fact]
    public void Swap_of_a_linked_directory_is_noticed_as_in_Kubernetes()
    {
        if (OperatingSystem.IsWindows()) return;                        // links need a privilege there

        Save(first, "..1");
        Save(second, "..2");
        Directory.CreateSymbolicLink(GetPath("..data"), "..1");
        foreach (var name in new[] { "crt", "key", "ca" })
        {
            File.Delete(GetPath(name));
            File.CreateSymbolicLink(GetPath(name), $"..data/{name}");
        }

        Check();
        Directory.Delete(GetPath("..data"));
        Directory.CreateSymbolicLink(GetPath("..data"), "..2");
        Check();

        AssertUses(second);
    }

    [Theory]
    [InlineData("old key", "key' does not contain the unencrypted private key of CN=S1 .issuer")]
    [InlineData("half key", "key' does not contain the unencrypted private key")]
    [InlineData("half certificate", "crt' contains an incomplete certificate")]
    [InlineData("half bundle", "ca' contains an incomplete certificate")]
    [InlineData("empty bundle", "it must contain a root certificate")]
    [InlineData("missing", "Could not find file")]
    [InlineData("other node", "does not name S1.* CN=S2 .issuer CN=ours")]
    [InlineData("expired", "CN=S1 .* has expired")]
    [InlineData("foreign", "issuer CN=theirs.* must include its issuer")]
    [InlineData("only server", "CN=S1 .* is unusable: it lacks the extended key usage clientAuth")]
    [InlineData("only client", "CN=S1 .* is unusable: it lacks the extended key usage serverAuth")]
    [Trait(Category.Name, Category.Slow)]
    public void Unusable_files_are_reported_once_and_ignored_until_they_are_corrected(string defect, string message)
    {
        Save(defect switch
        {
            "other node" => CreateTlsOptions(S2),
            "expired" => CreateTlsOptions(S1, TrustedAuthority, validDays: -1),
            "foreign" => CreateTlsOptions(S1, OtherAuthority) with { CertificateAuthorities = [TrustedAuthority] },
            "only server" => CreateTlsOptions(S1, TrustedAuthority, onlyFor: CertificateUsage.Server),
            "only client" => CreateTlsOptions(S1, TrustedAuthority, onlyFor: CertificateUsage.Client),
            "empty bundle" => second with { CertificateAuthorities = [] },
            _ => second with { CertificateAuthorities = [TrustedAuthority, OtherAuthority] },
        });
        if (defect == "old key") File.WriteAllText(GetPath("key"), ExportKey(first));
        if (defect == "half key") Truncate("key");
        if (defect == "half certificate") Truncate("crt");
        if (defect == "half bundle") Truncate("ca");
        if (defect == "missing") File.Delete(GetPath("crt"));

        Check();
        AssertUses(first);
        Assert.Matches(message, Assert.IsType<TransportEvent.CertificateProblem>(Assert.Single(events)).Detail);
        Assert.Matches(message, alarms[AlarmKind.CertificateRefused]);

        Save(second);
        Check();
        AssertUses(second);
        Assert.Empty(alarms);

        void Truncate(string name) => File.WriteAllText(GetPath(name), File.ReadAllText(GetPath(name))[..^100]);
    }

    [Fact]
    public void Alarm_about_refused_files_ends_when_the_previous_ones_are_back()
    {
        Save(CreateTlsOptions(S1, TrustedAuthority, onlyFor: CertificateUsage.Server));
        Check();
        Assert.Equal([AlarmKind.CertificateRefused], alarms.Keys);

        Save(first);
        Check();

        Assert.Empty(alarms);
    }

    [Fact]
    public void Approaching_expiry_is_an_alarm_until_the_renewal()
    {
        clock.Days = 3;
        Check();
        Assert.Matches("CN=S1 .* expires soon", alarms[AlarmKind.CertificateExpiring]);

        Save(second);
        Check();

        Assert.Empty(alarms);
    }

    [Fact]
    public void Certificate_that_is_not_valid_yet_is_used_from_its_first_day()
    {
        var early = CreateTlsOptions(S1, TrustedAuthority, startDays: 1);
        Save(early);
        Check();
        AssertUses(first);

        clock.Days = 1.1;
        Check();

        AssertUses(early);
    }

    [Fact]
    public void Expiry_is_announced_daily_in_the_last_fifth_and_at_once_when_it_happens()
    {
        double[] days = [2.3, 2.5, 3.4, 3.6, 4.9, 5.1];                 // valid from day -8 to day 5

        var reports = days.Select(day =>
        {
            events.Clear();
            clock.Days = day;
            Check();
            return events.Cast<TransportEvent.CertificateProblem>().SingleOrDefault()?.PreventsConnections;
        });

        Assert.Equal([null, false, null, false, false, true], [.. reports]);
    }

    [Fact]
    public void Authority_that_expires_before_the_certificate_is_announced()
    {
        var request = new CertificateRequest("CN=ours", TrustedAuthority.GetECDsaPrivateKey()!, new("SHA256"));
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var authority = request.CreateSelfSigned(clock.GetUtcNow().AddDays(-10), clock.GetUtcNow().AddDays(1));
        Save(first with { CertificateAuthorities = [authority] });

        Check();

        Assert.Matches("^The certificate CN=ours .* expires soon", events.OfType<TransportEvent.CertificateProblem>().Single().Detail);
    }

    private static string ExportKey(TlsOptions options) => options.LoadedCertificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem();

    private void AssertUses(TlsOptions options) =>
        Assert.Equal(options.LoadedCertificate.Thumbprint, tls.Credentials.Options.LoadedCertificate.Thumbprint);

    private void Check()
    {
        for (var i = 0; i < 4; i++) monitor.Check();
    }

    private string GetPath(string name) => Path.Combine(directory, name);

    private void Save(TlsOptions options, string folder = ".")
    {
        Directory.CreateDirectory(GetPath(folder));
        File.WriteAllText(GetPath($"{folder}/crt"), options.LoadedCertificate.ExportCertificatePem());
        File.WriteAllText(GetPath($"{folder}/key"), ExportKey(options));
        File.WriteAllText(GetPath($"{folder}/ca"), options.CertificateAuthorities.ExportCertificatePems());
    }
}
