using System.Reactive.Linq;
using RxRaft.Links;
using static RxRaft.Tests.TestTransport;

namespace RxRaft.Tests;

/// <summary>The rules of a socket with TLS, real or simulated.</summary>
public abstract class TlsContract(bool isSimulated) : SocketContract(isSimulated, usesTls: true)
{
    [Fact]
    public void Certificate_names_only_the_other_side()
    {
        var (ofS1, ofS2) = Connect();

        Assert.Null(ofS1.Certificate!.FindNodeProblem(S2));
        Assert.Null(ofS2.Certificate!.FindNodeProblem(S1));
        Assert.NotNull(ofS1.Certificate.FindNodeProblem(S1));
    }

    [Fact]
    public void Trust_begins_with_its_current_value()
    {
        var (socket, _) = Connect();

        Assert.IsType<Trust.Current>(WaitFor<Trust>(done => socket.Certificate!.Trust.Take(1).Subscribe(done)));
    }
}

[Trait(Category.Name, Category.Slow)]
public sealed class RealTlsContractTests() : TlsContract(isSimulated: false)
{
    /// <summary>A connection is kept while this number grows. On a slow link, one record can take longer than any timeout.</summary>
    [Fact]
    public void Bytes_of_an_incomplete_record_count_as_received()
    {
        var plain = ConnectPlain();
        var (_, receiver) = AddTls(plain);
        byte[] headerOf256Bytes = [0x17, 0x03, 0x03, 0x01, 0x00];

        plain.Dialed.Write([.. headerOf256Bytes, .. new byte[100]]);

        WaitUntil(() => receiver.Read(new byte[1]) == 0 && receiver.BytesReceived == plain.Dialed.BytesSent);
    }
}

public sealed class SimulatedTlsContractTests() : TlsContract(isSimulated: true);
