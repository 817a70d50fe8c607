using System.Linq;

namespace RxRaft.Samples.KeyValue;

/// <summary>Commands about the connection, the node and the cluster. They do not access keys.</summary>
internal static class ConnectionCommands
{
    /// <summary>The version of Redis whose commands the store implements. Clients read it to detect features.</summary>
    private const string RedisVersion = "7.2.0";

    private static readonly Reply WrongPassword =
        new Reply.Error("WRONGPASS invalid username-password pair or user is disabled.");

    private static readonly Seq<(string Name, string Value)> Settings =
        Seq(("appendonly", "yes"), ("databases", "1"), ("save", ""), ("timeout", "0"), ("maxmemory", "0"));

    public static CommandPlan Ping(Request request) =>
        Return(request.ArgumentCount == 0 ? new Reply.SimpleString("PONG") : new Reply.BulkString(request[0]));

    public static CommandPlan Echo(Request request) => Return(new Reply.BulkString(request[0]));

    public static CommandPlan Auth(Request request) => new CommandPlan.Local(session => request.ArgumentCount == 2
        ? Authenticate(session, request[0], request[1])
        : Authenticate(session, ClientSession.DefaultUser, request[0]));

    public static CommandPlan Hello(Request request) => new CommandPlan.Local(session =>
    {
        var version = session.Writer.UsesResp3 ? 3 : 2;
        if (request.ArgumentCount > 0 && StoreStateMachine.ParseInteger(request[0]).Case is not ((long)2 or (long)3))
            return new Reply.Error("NOPROTO unsupported protocol version");
        if (request.ArgumentCount > 0) version = (int)ArgumentParser.ParseInteger(request[0]);

        var clientName = Option<Bytes>.None;
        for (var i = 1; i < request.ArgumentCount; i++)
        {
            if (request.GetKeyword(i) == "AUTH" && i + 2 < request.ArgumentCount)
            {
                if (Authenticate(session, request[i + 1], request[i + 2]) is Reply.Error error) return error;
                i += 2;
            }
            else if (request.GetKeyword(i) == "SETNAME" && i + 1 < request.ArgumentCount) clientName = request[++i];
            else return Reply.GenericError($"syntax error in HELLO option '{request[i]}'");
        }

        if (!session.IsAuthenticated)
            return new Reply.Error(
                "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH "
                + "<user> <pass> option can be used to authenticate the client and select the RESP protocol version "
                + "at the same time");

        session.Writer.UsesResp3 = version == 3;
        clientName.Iter(name => session.ClientName = name);
        return new Reply.Map(Seq(
            ("server", Reply.From("redis")), ("version", Reply.From(RedisVersion)), ("proto", new Reply.Integer(version)),
            ("id", new Reply.Integer(session.Id)), ("mode", Reply.From("standalone")), ("role", Reply.From("master")),
            ("modules", new Reply.Array(Seq<Reply>()))));
    });

    public static CommandPlan Client(Request request) => (request.GetKeyword(0), request.ArgumentCount) switch
    {
        ("SETNAME", 2) => new CommandPlan.Local(session =>
        {
            session.ClientName = request[1];
            return Reply.Ok;
        }),
        ("GETNAME", 1) => new CommandPlan.Local(session => Reply.From(session.ClientName)),
        ("ID", 1) => new CommandPlan.Local(session => new Reply.Integer(session.Id)),
        ("SETINFO", 3) or ("NO-EVICT", 2) or ("NO-TOUCH", 2) => Return(Reply.Ok),
        _ => throw CreateSubcommandException(request),
    };

    public static CommandPlan Config(Request request) => request.GetKeyword(0) == "GET" && request.ArgumentCount > 1
        ? Return(new Reply.Map(Settings
            .Filter(setting => Enumerable.Range(1, request.ArgumentCount - 1)
                .Any(i => GlobPattern.Matches(request[i].Span, Bytes.FromText(setting.Name).Span)))
            .Map(setting => (setting.Name, Reply.From(setting.Value))).Strict()))
        : throw CreateSubcommandException(request);

    /// <summary>Clients read the list of commands for completion, and accept an empty one.</summary>
    public static CommandPlan Command(Request request) => Return(
        request.ArgumentCount > 0 && request.GetKeyword(0) == "COUNT" ? new Reply.Integer(CommandTable.Count)
        : new Reply.Array(Seq<Reply>()));

    public static CommandPlan Select(Request request) => ArgumentParser.ParseInteger(request[0]) == 0
        ? Return(Reply.Ok)
        : throw new BadRequestException("ERR DB index is out of range");

    public static CommandPlan Info(Request request)
    {
        var sections = toSeq(Enumerable.Range(0, request.ArgumentCount).Select(request.GetKeyword)).Strict();
        return new CommandPlan.LocalAsync(async (session, _) => Reply.From(await session.Node.FormatInfoAsync(
            sections, session.Server, await session.Server.GetHealthAsync().ConfigureAwait(false)).ConfigureAwait(false)));
    }

    /// <summary>Every node is a "master", which means to clients that it accepts writes.</summary>
    public static CommandPlan Role() => Return(new Reply.Array(Seq<Reply>(
        Reply.From("master"), new Reply.Integer(0), new Reply.Array(Seq<Reply>()))));

    public static CommandPlan Reset() => new CommandPlan.Local(session =>
    {
        session.Reset();
        return new Reply.SimpleString("RESET");
    });

    public static CommandPlan Quit() => new CommandPlan.Local(session =>
    {
        session.IsClosing = true;
        return Reply.Ok;
    });

    /// <summary>
    /// Closes a connection that sends HTTP. Otherwise a web site could make a browser on this host send commands in the body
    /// of a request.
    /// </summary>
    public static CommandPlan RejectHttp() => new CommandPlan.Local(session =>
    {
        session.IsClosing = true;
        return Reply.GenericError("HTTP is not supported: connect with a Redis client");
    });

    public static CommandPlan Cluster(Request request) =>
        throw new BadRequestException("ERR This instance has cluster support disabled");

    /// <summary>
    /// WAIT: the number of other voters that have all committed entries. Clients rarely need it, because every confirmed write
    /// is already stored by a quorum.
    /// </summary>
    public static CommandPlan Wait(Request request)
    {
        var minCount = ArgumentParser.ParseInteger(request[0], 0, int.MaxValue);
        var maxWait  = TimeSpan.FromMilliseconds(ArgumentParser.ParseInteger(request[1], 0, int.MaxValue));
        return new CommandPlan.LocalAsync(async (session, cancellationToken) => new Reply.Integer(
            await session.Node.CountReplicasAsync(minCount, maxWait, cancellationToken).ConfigureAwait(false)));
    }

    private static Reply Authenticate(ClientSession session, Bytes user, Bytes password) =>
        session.Server.IsOpen
            ? Reply.GenericError("AUTH <password> called without any password configured for the default user. "
                + "Are you sure your configuration is correct?")
            : session.TryAuthenticate(user, password) ? Reply.Ok : WrongPassword;

    private static CommandPlan.Local Return(Reply reply) => new(_ => reply);

    private static BadRequestException CreateSubcommandException(Request request) => new(
        $"ERR unknown subcommand or wrong number of arguments for '{request.GetKeyword(0)}' of {request.Name}");
}
