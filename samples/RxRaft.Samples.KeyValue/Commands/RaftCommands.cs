using System.Globalization;
using System.Threading;
using System.Threading.Tasks;
using RxRaft.Hosting;

namespace RxRaft.Samples.KeyValue;

/// <summary>RAFT: lists and changes the members. Any member accepts it, and passes changes to the leader.</summary>
internal static class RaftCommands
{
    private static readonly Reply NoPermission = new Reply.Error(
        $"NOPERM only an operator may change the cluster: set {CommandLine.OperatorPasswordVariable} at this node, "
        + "and send AUTH operator <that password>");

    public static CommandPlan CreatePlan(Request request) => (request.ArgumentCount, GetSubcommand(request)) switch
    {
        (1, "MEMBERS") => new CommandPlan.LocalAsync(ListMembersAsync),
        (2 or 3, "ADD") when ParseId(request) is var id =>
            Change((raft, token) => raft.AddMemberAsync(id, request.ArgumentCount == 3 ? $"{request[2]}" : null, token)),
        (2, "REMOVE") when ParseId(request) is var id => Change((raft, token) => raft.RemoveMemberAsync(id, token)),
        (1, "BOOTSTRAP") => Change((raft, token) => raft.BootstrapAsync(token)),
        (1, "TRANSFER") => Change((raft, token) => raft.TransferLeadershipAsync(target: null, token)),
        (2, "TRANSFER") when ParseId(request) is var id => Change((raft, token) => raft.TransferLeadershipAsync(id, token)),
        _ => throw new BadRequestException(
            "ERR use RAFT MEMBERS, RAFT ADD id [host:port], RAFT REMOVE id, RAFT TRANSFER [id] or RAFT BOOTSTRAP"),
    };

    /// <summary>Adds the commands of this program to a message in which RxRaft asks for a change of the members.</summary>
    public static string AddAdvice(string message) =>
        message.Contains("add it again", StringComparison.Ordinal)
            ? $"{message} (at a healthy node: RAFT REMOVE <id>; restart <id> with an empty directory; RAFT ADD <id>)"
        : message.Contains("operator adds it", StringComparison.Ordinal) ? $"{message} (at a member: RAFT ADD <id>)"
        : message.Contains("new, empty cluster", StringComparison.Ordinal) ? $"{message} (instead, at that node: RAFT BOOTSTRAP)"
        : message;

    private static string GetSubcommand(Request request) => request.ArgumentCount > 0 ? request.GetKeyword(0) : "";

    private static NodeId ParseId(Request request) =>
        ulong.TryParse(request.GetKeyword(1).TrimStart('S'), NumberStyles.None, provider: null, out var id) && id > 0
            ? new(id)
            : throw new BadRequestException("ERR the id of a node is a number from 1, such as 2 or S2");

    private static async Task<Reply> ListMembersAsync(ClientSession session, CancellationToken cancellationToken)
    {
        var status = await session.Server.Operations.GetStatusAsync(cancellationToken).ConfigureAwait(false);
        return new Reply.Array(toSeq(status.Members).Map(member => Reply.From(
            $"id={member.Id} address={member.Address} voter={(member.IsVoter ? "yes" : "no")} "
            + $"role={member.Node?.Role ?? (member.IsSlow ? "slow" : "unreachable")} lag={member.Lag}"
            + (member.Node?.Problem is { } problem ? $" problem={AddAdvice(problem)}" : ""))).Strict());
    }

    private static CommandPlan.LocalAsync Change(Func<RaftOperations, CancellationToken, Task> change) => new(async (session, token) =>
    {
        if (!session.IsOperator) return NoPermission;

        try
        {
            await change(session.Server.Operations, token).ConfigureAwait(false);
            return Reply.Ok;
        }
        catch (RaftRequestException error)
        {
            var kind = error.Failure == RequestFailure.Unknown ? "UNKNOWN"
                : error.Failure == RequestFailure.Unavailable ? "TRYAGAIN"
                : "ERR";
            return new Reply.Error($"{kind} {AddAdvice(error.Message)}");
        }
    });
}
