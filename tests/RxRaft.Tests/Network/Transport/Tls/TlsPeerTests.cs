using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using static RxRaft.Tests.TestCertificates;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>The trust in the other side of a connection that stays open: a node, a client or an operator.</summary>
public sealed class TlsPeerTests
{
    private readonly X509Certificate2 certificate = CreateTlsOptions(S2).LoadedCertificate;
    private readonly TlsCredentials credentials = new(CreateTlsOptions(S1), Now);

    private static DateTimeOffset Now => DateTimeOffset.UtcNow;

    [Fact]
    public void Trust_remains_after_a_renewal_of_this_side() =>
        Assert.True(Connect(SslPolicyErrors.None).CheckAgain(new(CreateTlsOptions(S1), Now), Now).IsNone);

    [Fact]
    public void Refusal_at_the_handshake_remains_after_a_renewal_of_this_side() =>
        Assert.True(Connect(SslPolicyErrors.RemoteCertificateChainErrors).CheckAgain(new(CreateTlsOptions(S1), Now), Now).IsSome);

    [Fact]
    public void Trust_ends_when_the_certificate_expires() =>
        Assert.True(Connect(SslPolicyErrors.None).CheckAgain(credentials, certificate.NotAfter.AddDays(1)).IsSome);

    [Fact]
    public void Trust_ends_when_the_authority_is_removed()
    {
        var replaced = new TlsCredentials(new(credentials.Options.LoadedCertificate, [OtherAuthority]), Now);

        Assert.True(Connect(SslPolicyErrors.None).CheckAgain(replaced, Now).IsSome);
    }

    [Fact]
    public void Trust_returns_when_a_wrong_clock_is_corrected()
    {
        var peer = Connect(SslPolicyErrors.None);
        peer.CheckAgain(credentials, certificate.NotAfter.AddDays(1));

        Assert.True(peer.CheckAgain(credentials, Now).IsNone);
    }

    private TlsPeer Connect(SslPolicyErrors verdict)
    {
        var peer = new TlsPeer(credentials);
        peer.CreateServerOptions(Now).RemoteCertificateValidationCallback!(this, certificate, chain: null, verdict);
        return peer;
    }
}
