using System.Collections.Generic;
using System.Linq;

namespace RxRaft.Samples.KeyValue;

/// <summary>All commands by name.</summary>
internal static class CommandTable
{
    private const int Unlimited = int.MaxValue;

    /// <param name="CreatePlan">Throws <see cref="BadRequestException"/> if the arguments are invalid.</param>
    private sealed record Definition(int MinArguments, int MaxArguments, Func<Request, CommandPlan> CreatePlan);

    private static readonly Dictionary<string, Definition> Commands = new(StringComparer.Ordinal)
    {
        ["GET"]       = new(1, 1, ReadCommands.Get),
        ["MGET"]      = new(1, Unlimited, ReadCommands.GetMany),
        ["EXISTS"]    = new(1, Unlimited, ReadCommands.Exists),
        ["STRLEN"]    = new(1, 1, ReadCommands.Length),
        ["TYPE"]      = new(1, 1, ReadCommands.Type),
        ["TTL"]       = new(1, 1, request => ReadCommands.TimeToLive(request, unit: 1000)),
        ["PTTL"]      = new(1, 1, request => ReadCommands.TimeToLive(request, unit: 1)),
        ["DBSIZE"]    = new(0, 0, _ => ReadCommands.Count()),
        ["SCAN"]      = new(1, 7, ScanCommands.Scan),
        ["KEYS"]      = new(1, 1, ScanCommands.Keys),

        ["SET"]       = new(2, Unlimited, SetCommands.Set),
        ["SETNX"]     = new(2, 2, SetCommands.SetIfMissing),
        ["SETEX"]     = new(3, 3, request => SetCommands.SetWithLifetime(request, unit: 1000)),
        ["PSETEX"]    = new(3, 3, request => SetCommands.SetWithLifetime(request, unit: 1)),
        ["GETSET"]    = new(2, 2, SetCommands.GetAndSet),
        ["MSET"]      = new(2, Unlimited, SetCommands.SetMany),
        ["GETDEL"]    = new(1, 1, WriteCommands.GetAndDelete),
        ["DEL"]       = new(1, Unlimited, WriteCommands.Delete),
        ["UNLINK"]    = new(1, Unlimited, WriteCommands.Delete),
        ["INCR"]      = new(1, 1, request => WriteCommands.Increment(request, 1)),
        ["DECR"]      = new(1, 1, request => WriteCommands.Increment(request, -1)),
        ["INCRBY"]    = new(2, 2, request => WriteCommands.Increment(request, ArgumentParser.ParseInteger(request[1]))),
        ["DECRBY"]    = new(2, 2, WriteCommands.Decrement),
        ["APPEND"]    = new(2, 2, WriteCommands.Append),
        ["CAS"]       = new(3, 3, WriteCommands.CompareAndSwap),
        ["EXPIRE"]    = new(2, 2, request => WriteCommands.ExpireIn(request, unit: 1000)),
        ["PEXPIRE"]   = new(2, 2, request => WriteCommands.ExpireIn(request, unit: 1)),
        ["EXPIREAT"]  = new(2, 2, request => WriteCommands.ExpireAt(request, unit: 1000)),
        ["PEXPIREAT"] = new(2, 2, request => WriteCommands.ExpireAt(request, unit: 1)),
        ["PERSIST"]   = new(1, 1, WriteCommands.Persist),

        ["PING"]      = new(0, 1, ConnectionCommands.Ping),
        ["ECHO"]      = new(1, 1, ConnectionCommands.Echo),
        ["AUTH"]      = new(1, 2, ConnectionCommands.Auth),
        ["HELLO"]     = new(0, Unlimited, ConnectionCommands.Hello),
        ["CLIENT"]    = new(1, Unlimited, ConnectionCommands.Client),
        ["CONFIG"]    = new(1, Unlimited, ConnectionCommands.Config),
        ["COMMAND"]   = new(0, Unlimited, ConnectionCommands.Command),
        ["SELECT"]    = new(1, 1, ConnectionCommands.Select),
        ["INFO"]      = new(0, Unlimited, ConnectionCommands.Info),
        ["ROLE"]      = new(0, 0, _ => ConnectionCommands.Role()),
        ["RESET"]     = new(0, 0, _ => ConnectionCommands.Reset()),
        ["QUIT"]      = new(0, 0, _ => ConnectionCommands.Quit()),
        ["CLUSTER"]   = new(1, Unlimited, ConnectionCommands.Cluster),
        ["WAIT"]      = new(2, 2, ConnectionCommands.Wait),
        ["RAFT"]      = new(0, Unlimited, RaftCommands.CreatePlan),

        ["POST"]      = new(0, Unlimited, _ => ConnectionCommands.RejectHttp()),
        ["HOST:"]     = new(0, Unlimited, _ => ConnectionCommands.RejectHttp()),
    };

    private static readonly Seq<string> ChannelCommands =
        Seq("SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE", "PUBLISH",
            "PUBSUB");

    private static readonly Seq<string> TransactionCommands =
        Seq("MULTI", "EXEC", "DISCARD", "WATCH", "UNWATCH", "EVAL", "EVALSHA");

    public static int Count => Commands.Count - 2;          // without POST and HOST:, which are not commands

    /// <summary>Whether clients may send the command before they have authenticated.</summary>
    public static bool IsAllowedUnauthenticated(string name) => name is "AUTH" or "HELLO" or "QUIT" or "RESET";

    /// <returns>The plan, or an error reply if the request is invalid.</returns>
    public static Either<Reply, CommandPlan> CreatePlan(Request request)
    {
        if (!Commands.TryGetValue(request.Name, out var command)) return CreateUnknownCommandError(request);
        if (request.ArgumentCount < command.MinArguments || request.ArgumentCount > command.MaxArguments)
            return CreateWrongCountError(request.Name);
        try
        {
            return command.CreatePlan(request);
        }
        catch (BadRequestException failure)
        {
            return new Reply.Error(failure.Message);
        }
    }

    private static Reply CreateWrongCountError(string name) =>
        Reply.GenericError($"wrong number of arguments for '{name.ToLowerInvariant()}' command");

    private static Reply CreateUnknownCommandError(Request request) =>
        ChannelCommands.Contains(request.Name)
            ? Reply.GenericError($"{request.Name} is not supported: this store has no channels")
        : TransactionCommands.Contains(request.Name)
            ? Reply.GenericError($"{request.Name} is not supported: use CAS, SET NX or MSET, each of which is atomic")
        : Reply.GenericError($"unknown command '{Truncate(request.Name)}', with args beginning with: "
            + string.Concat(request.Arguments.ToArray().Take(4).Select(argument => $"'{Truncate($"{argument}")}' ")));

    private static string Truncate(string text) => text.Length <= 128 ? text : text[..128];
}
