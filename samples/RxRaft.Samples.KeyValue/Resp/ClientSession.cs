using System.Security.Cryptography;
using System.Threading;

namespace RxRaft.Samples.KeyValue;

/// <summary>State of one client connection.</summary>
internal sealed class ClientSession(RespServer server)
{
    private static long lastId;

    /// <summary>The two users that exist.</summary>
    public static readonly Bytes DefaultUser = Bytes.FromText("default"), OperatorUser = Bytes.FromText("operator");

    /// <summary>Maximum duration of a connection without authentication.</summary>
    public static readonly TimeSpan AuthenticationTimeout = TimeSpan.FromSeconds(10);

    public RespServer Server => server;

    public StoreNode Node => server.Node;

    public long Id { get; } = Interlocked.Increment(ref lastId);

    public ReplyWriter Writer { get; } = new();

    /// <summary>The name that the client has set with CLIENT SETNAME.</summary>
    public Bytes ClientName { get; set; } = Bytes.Empty;

    /// <summary>Whether the client has sent the password, or the server needs none.</summary>
    public bool IsAuthenticated { get; private set; } = server.Password.IsNone;

    /// <summary>Whether the client may change the members and the leader.</summary>
    public bool IsOperator { get; private set; } = server.IsOpen;

    /// <summary>Whether the connection closes after the pending replies are sent.</summary>
    public bool IsClosing { get; set; }

    /// <summary>Checks a password. The duration does not reveal how much of it was right.</summary>
    public bool TryAuthenticate(Bytes user, Bytes password)
    {
        var isPasswordRight = (user == OperatorUser ? server.OperatorPassword : server.Password).Case is Bytes expected
            && CryptographicOperations.FixedTimeEquals(SHA256.HashData(expected.Span), SHA256.HashData(password.Span));
        var isValid = isPasswordRight && (user == DefaultUser || user == OperatorUser);
        if (isValid) IsOperator = user == OperatorUser;
        IsAuthenticated |= isValid;
        return isValid;
    }

    public void Reset()
    {
        (ClientName, Writer.UsesResp3, IsAuthenticated) = (Bytes.Empty, false, server.Password.IsNone);
        IsOperator = server.IsOpen;
    }
}
